/**
 * Parses a Pulumi command line to find the operation that it runs. Pure functions.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/cmd/pulumi/operations, and sdk/go/common/env/env.go (`RunProgram`).
 */
import { flagValue, isTrue, pulumiArguments, type Verb } from "../../model/pulumi-arguments.ts";
import { selectionIn } from "../../model/selection.ts";

export interface Operation {
  verb: Verb;
  refreshes: boolean;
  /** The flag with which the user has selected resources. @default all resources */
  selects?: "target" | "exclude";
}

/**
 * Returns undefined if the command runs no engine on this machine.
 * @param refreshOption `options.refresh` in `Pulumi.yaml`
 */
export function operationOf(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  refreshOption?: unknown,
): Operation | undefined {
  const call = pulumiArguments(args);
  const { verb } = call;
  const flag = (name: string): string | undefined => flagValue(call, name, env);
  if (!verb || isTrue(flag("help")) || isTrue(flag("remote"))) return undefined;
  const refresh = flag("refresh");
  const refreshes = verb === "refresh" || (refresh ? isTrue(refresh) : refreshOption === "always");
  const { targets, excludes } = selectionIn(call, env);
  const selects = targets.length > 0 ? "target" : excludes.length > 0 ? "exclude" : undefined;
  return { verb, refreshes, ...(selects && { selects }) };
}

/** Returns whether `exec` must read the state of the stack before an operation. */
export function dependsOnState({ verb, refreshes, selects }: Operation): boolean {
  return verb !== "destroy" && refreshes && selects !== "target";
}

/** Returns the variable that is the default of `--run-program`, so that the flag still takes precedence. */
export function runProgramVariables(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return { PULUMI_RUN_PROGRAM: env.PULUMI_RUN_PROGRAM ?? "true" };
}
