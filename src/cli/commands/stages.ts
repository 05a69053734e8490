import { readStages } from "../ci/site-stages.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import { projectFolder } from "../project/folders.ts";

const { json, folder } = commonOptions;

export default defineCommand({
  details: `A cluster is in the staging stage if its purpose is staging, development, dev, test or testing, unless its
"after" setting makes it wait for a production cluster. All other clusters are in the production stage. For a stack
file without a cluster, it runs your program with mocks to find the arguments of Cluster.`,
  tools: "none",
  examples: [
    ["List the clusters of each stage", "stages"],
    ["Print them as one line of JSON, for a step in CI", "stages --json"],
  ],
  options: { json, folder },
  async run({ options }) {
    const stages = await readStages(projectFolder(options), true);
    const lines = Object.entries(stages).map(([stage, stacks]) => `${stage}: ${stacks.join(" ") || "no cluster"}`);
    // One line, because CI systems pass outputs of steps in lines.
    process.stdout.write(`${options.json ? JSON.stringify(stages) : lines.join("\n")}\n`);
    return exitCodes.ok;
  },
});
