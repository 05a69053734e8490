/**
 * The meaning of the command that has started Pulumi's engine. Pure functions.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/cmd/pulumi/operations, and sdk/nodejs/automation/stack.ts (`execKind`).
 */
import { flagValue, isTrue, pulumiArguments, type Verb } from "./pulumi-arguments.ts";
import { everyResource, type Selection, selectionIn } from "./selection.ts";

/** Prefix of `--exec-agent` when the Orrery CLI starts Pulumi. */
export const ownAgent = "orrery/";

export interface EngineCommand {
  /** @default the command line is unknown, so the guards must infer it from the engine's steps */
  verb?: Verb;
  /** `script` is the Automation API. @default unknown */
  caller?: "user" | "script" | "orrery";
  /**
   * The resources that the user has selected, such as with `--target`. For Orrery's commands, which check their own
   * selection, it is all resources.
   */
  selection: Selection;
  refreshes: boolean;
  savesPlan: boolean;
  expectsNoChanges: boolean;
  continuesOnError: boolean;
}

/** @param args Pulumi's command line. @default it is unknown, so only the environment variables count */
export function engineCommandOf(args: readonly string[] = [], env: NodeJS.ProcessEnv = {}): EngineCommand {
  const call = pulumiArguments(args);
  const { verb } = call;
  const flag = (name: string): string => flagValue(call, name, env) ?? "";
  const isScript = flag("exec-kind").startsWith("auto.");
  const caller = flag("exec-agent").startsWith(ownAgent) ? "orrery" : isScript ? "script" : "user";
  return {
    ...(verb && { verb, caller }),
    selection: caller === "orrery" ? everyResource : selectionIn(call, env),
    refreshes: isTrue(flag("refresh")),
    savesPlan: verb === "preview" && flag("save-plan") !== "",
    expectsNoChanges: isTrue(flag("expect-no-changes")),
    continuesOnError: isTrue(flag("continue-on-error") || env.PULUMI_CONTINUE_ON_ERROR),
  };
}

/** Returns whether the user has started `up` or its preview, so that all of its flags are known. */
export function isUsersUpdate({ verb, caller }: EngineCommand): boolean {
  return caller !== "orrery" && (verb === "up" || verb === "preview");
}

/** Returns whether the user has typed `pulumi preview`. The Automation API only fails a preview on request. */
export function isReview({ verb, caller }: EngineCommand): boolean {
  return verb === "preview" && caller === "user";
}
