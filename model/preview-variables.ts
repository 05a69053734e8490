/** Environment variables that change a preview. */
import { waitsForGit } from "./guards.ts";
import { type ReportedVerdict, stopsRun } from "./verdict.ts";

/** Selects the refusals that fail a preview. */
export const strictVariable = "ORRERY_FAIL_ON_REFUSAL";

/** If set, a cluster's preview plans with the releases in the file of `shared`, instead of the deployed ones. */
export const afterSharedVariable = "ORRERY_AFTER_SHARED";

/** With `certain`, a preview passes if a repair by `up`, or the push that precedes it, can resolve the refusal. */
export type FailingRefusals = "none" | "certain" | "all";

export function isEnabled(variable: string, env: NodeJS.ProcessEnv = process.env): boolean {
  return !["", "0", "false"].includes(env[variable] ?? "");
}

/** Returns undefined if the variable is not set. */
export function failingRefusals(env: NodeJS.ProcessEnv = process.env): FailingRefusals | undefined {
  if (!env[strictVariable]) return undefined;
  if (env[strictVariable] === "certain") return "certain";
  return isEnabled(strictVariable, env) ? "all" : "none";
}

export function failsPreview(verdict: ReportedVerdict, failing: FailingRefusals = "none"): boolean {
  if (failing === "certain") return stopsRun(verdict) && !waitsForGit(verdict);
  return failing === "all" && verdict.kind === "refused";
}
