import { commandName } from "../../config/command-name.ts";
import { ignoredVariables, restrictingVariables } from "../backend/cli-settings.ts";
import { UsageError } from "../command-line/arguments.ts";

const deployingCommands = ["up", "upgrade", "destroy", "replace", "recover", "restore", "rotate"];

/**
 * Warns about the variables of Pulumi that Orrery ignores.
 * @throws UsageError if the command could change resources that a variable excludes
 */
export function checkPulumiVariables(command: string, options: { prune?: unknown; "dry-run"?: unknown }): void {
  const restricting = restrictingVariables();
  if (restricting.length > 0 && !options["dry-run"] && (options.prune || deployingCommands.includes(command)))
    throw new UsageError(
      `${command} acts on whole stacks, and cannot obey ${restricting.join(", ")}; remove that from the environment, or use ${commandName()} exec pulumi`,
    );
  const ignored = ignoredVariables().join(", ");
  if (ignored)
    process.stderr.write(`warning: Orrery ignores ${ignored}: docs/reference/general.md#environment-variables\n`);
}
