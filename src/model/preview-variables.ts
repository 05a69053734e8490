/** Decides how a preview differs from `up`, from the command and the user's variables. Pure functions. */
import { type EngineCommand, isReview } from "./engine-command.ts";
import { waitsForGit } from "./guards.ts";
import { isPartial } from "./selection.ts";
import { type ReportedVerdict, stopsRun } from "./verdict.ts";

/** Selects the refusals that fail a preview. */
export const strictVariable = "ORRERY_FAIL_ON_REFUSAL";

/**
 * If set, a cluster's preview plans with the releases (sets of Talos and Kubernetes versions) in the stack file of
 * `shared`, instead of the releases that `shared` has published.
 */
export const afterSharedVariable = "ORRERY_AFTER_SHARED";

/**
 * The refusals that fail a preview. With `certain`, a preview passes if a repair by `up`, or the push that precedes it,
 * can resolve the refusal. With `decisions`, it only fails for open decisions: risks that the user must fix or accept
 * in the stack file.
 */
export type FailingRefusals = "none" | "decisions" | "certain" | "all";

function isEnabled(variable: string, env: NodeJS.ProcessEnv = process.env): boolean {
  return !["", "0", "false"].includes(env[variable] ?? "");
}

/** Reads `ORRERY_FAIL_ON_REFUSAL`; undefined if it is not set. */
export function failingRefusals(env: NodeJS.ProcessEnv = process.env): FailingRefusals | undefined {
  if (!env[strictVariable]) return undefined;
  if (env[strictVariable] === "certain") return "certain";
  return isEnabled(strictVariable, env) ? "all" : "none";
}

/**
 * Returns the refusals that fail a preview of plain Pulumi. The preview inside `pulumi up` usually leaves refusals to
 * the checks before the update's first change, but it fails for an open decision, which only the user can answer. With
 * a selection such as `--target`, it fails for all certain refusals, because only the preview knows the selected steps.
 * With `--refresh`, it never fails, because the guards see an outdated state that only the update corrects.
 */
export function failingRefusalsOf(command: EngineCommand, env: NodeJS.ProcessEnv = process.env): FailingRefusals {
  const { verb, selection, refreshes } = command;
  const hasSelection = isPartial(selection) || selection.replaces.length > 0;
  const ofUp = hasSelection ? "certain" : "decisions";
  return failingRefusals(env) ?? (isReview(command) ? "certain" : verb === "up" && !refreshes ? ofUp : "none");
}

/** Returns whether a preview plans with the releases that the stack `shared` has not published yet. */
export function includesEdits(
  command: EngineCommand,
  hasNewRelease: boolean,
  env: NodeJS.ProcessEnv = process.env,
): boolean {
  // The preview before a confirmation prompt must show exactly what a "yes" starts.
  if (command.verb !== undefined && command.verb !== "preview") return false;
  if (env[afterSharedVariable]) return isEnabled(afterSharedVariable, env);
  // `--expect-no-changes` asks about the cluster's next `up`, which reads the deployed `shared`.
  if (isReview(command)) return !command.expectsNoChanges;
  // A new release can only be planned with the edits. `up` refuses it before any change, and so does a preview that
  // must fail for refusals.
  return hasNewRelease && (failingRefusals(env) ?? "none") === "none";
}

export function failsPreview(verdict: ReportedVerdict, failing: FailingRefusals = "none"): boolean {
  if (failing === "decisions") return stopsRun(verdict) && verdict.guard === "open-decisions";
  if (failing === "certain") return stopsRun(verdict) && !waitsForGit(verdict);
  return failing === "all" && verdict.kind === "refused";
}
