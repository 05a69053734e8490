import { UsageError } from "../command-line/arguments.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";

export default defineCommand({
  names: "[files...]",
  details: `Runs the preview checks that need no credentials, state, network or Pulumi engine, and lists the ones that
it skipped. It doesn't install or change anything. Stack files depend on each other, so it always checks the whole
site. Any file or stack names that you pass, for example from a pre-commit hook, only select the site.

The exit code is 2 if there are errors. With --strict, it is 1 if there are only warnings.`,
  examples: [
    ["Check all stack files", "validate"],
    ["Also fail on warnings, and print the result for a script", "validate --strict --json"],
  ],
  options: {
    strict: { type: "boolean", description: "exit with 1 if there are warnings" },
    format: { type: "string", choices: ["text", "markdown"], description: "format of the result (default: text)" },
    json: commonOptions.json,
    folder: commonOptions.folder,
    lab: { ...commonOptions.lab, hidden: true },
  },
  tools: "none",
  check({ options }) {
    if (options.format && options.json) throw new UsageError("--format cannot be used with --json");
  },
  async run({ names, options: { strict, format, json, folder } }) {
    // Imported on demand, so that help is shown immediately.
    const { findingText, validateWithPrograms, validationText } = await import("../validate/validate.ts");
    const result = await validateWithPrograms(names, folder);
    const { errors, warnings } = result;
    const ofWarnings = strict && warnings.length > 0 ? exitCodes.failed : exitCodes.ok;
    const code = errors.length > 0 ? exitCodes.wrong : ofWarnings;
    if (json) {
      process.stdout.write(`${JSON.stringify({ verb: "validate", ok: code === 0, ...result }, undefined, 2)}\n`);
    } else if (format === "markdown") {
      const { problemsMarkdown } = await import("../review/problems.ts");
      const failing = code === exitCodes.failed ? warnings : errors;
      process.stderr.write(validationText(result));
      process.stdout.write(problemsMarkdown(failing.map((finding) => findingText(finding))));
    } else process.stdout.write(validationText(result));
    return code;
  },
});
