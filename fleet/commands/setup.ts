import { missingPlugins } from "../../tools/setup/plugins.js";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";

const { lab, folder } = commonOptions;

export default defineCommand({
  details:
    "Every command installs the tools and plugins that it needs. Run this one before you use the Pulumi CLI directly.",
  tools: "all",
  examples: [
    ["Install the tools and plugins for real clusters", "setup"],
    ["Install only what the lab needs", "setup --lab"],
  ],
  options: { lab, folder },
  async run({ options }) {
    const missing = options.lab ? [] : missingPlugins(process.env).map(({ name }) => name);
    const result = missing.length === 0 ? "complete" : `complete except for these plugins: ${missing.join(", ")}`;
    process.stdout.write(`set-up: ${result}; the tools are in ${process.env.ORRERY_TOOLS}\n`);
    return exitCodes.ok;
  },
});
