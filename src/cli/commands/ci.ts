import { runStep, stepNames } from "../ci/steps.ts";
import { UsageError } from "../command-line/arguments.ts";
import { commonOptions, defineCommand } from "../command-line/command.ts";

const { lab, folder } = commonOptions;

/** Sites have these command lines in their workflows, so later releases must accept them. */
export default defineCommand({
  names: "<step> [stacks...]",
  details: `Only the workflows of init --ci github call this command. Its steps are ${stepNames.join(", ")}.`,
  tools: "none",
  examples: [["Deploy the cluster luna, and wait until it is healthy", "ci deploy luna"]],
  options: {
    push: { type: "boolean", description: "deploy or preview with --push" },
    comment: { type: "string", value: "name", description: "post the review as the pull request comment of this name" },
    lab,
    folder,
  },
  run({ names: [name, ...stacks], options }) {
    const step = stepNames.find((each) => each === name);
    if (!step) throw new UsageError(`step must be one of ${stepNames.join(", ")}, got ${JSON.stringify(name)}`);
    if ((step === "deploy" || step === "up") && stacks.length !== 1)
      throw new UsageError(`${step} requires exactly one stack`);
    return runStep(step, stacks, options);
  },
});
