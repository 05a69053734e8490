import { failingRefusals } from "../../model/preview-variables.ts";
import { UsageError } from "../command-line/arguments.ts";
import { defineCommand } from "../command-line/command.ts";
import { prepare } from "../context/prepare.ts";
import { performOnStacks } from "../run/perform.ts";
import { checkEngineOptions, engineOptions, planOptions, stackRequest, unusedYes } from "../run/stack-options.ts";

export default defineCommand({
  names: "[stacks...]",
  details: `Previews the named stacks and the shared stack, or all stacks, without changing anything. It exits with 1
if up is certain to refuse a change. With --format markdown, it prints a pull request comment, and exits with 1 for
every refusal.`,
  examples: [
    ["Show the changes of all stacks", "preview"],
    ["Include changes that were made to the cluster luna outside Orrery", "preview luna --refresh"],
    ["Show the fields that change in the objects of charts", "preview luna --verbose"],
    ["Print a comment for a pull request", "preview --format markdown"],
  ],
  options: {
    ...planOptions,
    yes: unusedYes,
    push: { type: "boolean", description: "preview up --push: also check and list the files for Git" },
    format: { type: "string", choices: ["text", "markdown"], description: "format of the result (default: text)" },
    "fail-on-refusal": {
      type: "boolean",
      description: "also exit with 1 for a refusal that a repair or a push may resolve",
    },
    ...engineOptions,
  },
  // `run` installs the tools itself, so that the pull request comment can also report a failed setup.
  tools: "none",
  check(call) {
    if (call.options.format && call.options.json) throw new UsageError("--format cannot be used with --json");
    checkEngineOptions(call);
  },
  onlyReads: () => true,
  async run(call) {
    const request = { failOnRefusal: failingRefusals() ?? "certain", ...stackRequest("preview", call) };
    if (call.options.format === "markdown") return (await import("../run/print-review.ts")).printReview(request);
    await prepare(request);
    return performOnStacks(request);
  },
});
