import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import { projectFolder } from "../project/folders.ts";

export default defineCommand({
  names: "<stack>",
  details: "Only other commands call this one. It sends them the arguments of the Cluster that your program creates.",
  tools: "none",
  examples: [["Read the cluster luna", "read-program luna"]],
  options: { folder: commonOptions.folder },
  async run({ names: [stack = ""], options }) {
    const { readWithMocks } = await import("../engine/program-arguments.ts");
    const reading = await readWithMocks(projectFolder(options), stack);
    // The program can have left timers or connections open.
    process.send?.(reading, () => process.exit());
    return exitCodes.ok;
  },
});
