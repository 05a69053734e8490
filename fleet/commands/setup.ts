import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";

const { lab, folder } = commonOptions;

export default defineCommand({
  details: "Every command installs the tools that it needs. Run this one before you use the Pulumi CLI directly.",
  tools: "all",
  options: { lab, folder },
  async run() {
    process.stdout.write(`set-up: complete; the tools are in ${process.env.ORRERY_TOOLS}\n`);
    return exitCodes.ok;
  },
});
