import { planHelm } from "../../setup/helm.ts";
import { missingPlugins } from "../../setup/plugins.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import { installHelm } from "../context/install-tools.ts";

const { lab, folder } = commonOptions;

export default defineCommand({
  details: `Every command installs the tools and plugins that it needs, so you only have to run this one before you
use the Pulumi CLI directly.`,
  tools: "all",
  examples: [
    ["Install the tools and plugins for real clusters", "setup"],
    ["Install only what the lab needs", "setup --lab"],
  ],
  options: { lab, folder },
  async run({ options }) {
    if (!options.lab) await installHelm();
    const missing = options.lab ? [] : missingPlugins(process.env).map(({ name }) => name);
    const gaps = missing.length === 0 ? [] : [`these plugins: ${missing.join(", ")}`];
    if (!options.lab && (await planHelm(process.env)).task) gaps.unshift("Helm");
    const result = gaps.length === 0 ? "complete" : `complete except for ${gaps.join(" and ")}`;
    process.stdout.write(`set-up: ${result}; the tools are in ${process.env.ORRERY_TOOLS}\n`);
    return exitCodes.ok;
  },
});
