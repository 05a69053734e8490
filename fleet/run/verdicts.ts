/** Collects the verdicts of a preview, and stops an `up` that they refuse. */
import { verdictOfChange, verdictsOfUpgrade } from "../../facts/effects.ts";
import { reasonsIn } from "../../facts/guards.ts";
import { nameOf } from "../../facts/urn.ts";
import { errorOf, type ReportedVerdict, refused, stopsRun } from "../../facts/verdict.ts";
import { labeled } from "../progress/labels.ts";
import type { Reported } from "../progress/tracker.ts";
import { type Cause, failureOf, remedyFor } from "../summary/failure.ts";
import type { StackOutcome } from "../summary/outcome.ts";
import type { StackRun } from "./stack-run.ts";

/** The result is sorted, because the order of the engine's events varies. */
export function verdictsIn({ changes, upgrade, warnings }: Reported): ReportedVerdict[] {
  return [
    ...[...changes].flatMap(([urn, change]) => verdictOfChange(nameOf(urn), change) ?? []),
    ...(upgrade ? verdictsOfUpgrade(upgrade) : []),
    ...[...warnings.values()].flatMap(({ verdict, text }) => (verdict ? { ...verdict, text } : [])),
  ].sort((a, b) => a.text.localeCompare(b.text, "en", { numeric: true }));
}

/**
 * Returns the errors that count as refusals although they have no verdict, such as invalid settings and conditions.
 * Failures of the tools, such as a backend that cannot be opened, do not count.
 */
function refusingCauses({ failure, conditions }: StackOutcome): Cause[] {
  if (!failure || failure.interrupted || (failure.during !== "planning" && !conditions)) return [];
  return failure.causes.filter((cause) => cause.reason !== "lost-engine" && !remedyFor([cause]));
}

export function addVerdicts(outcome: StackOutcome, reported: Reported): void {
  const found = verdictsIn(reported);
  const errors = found.filter(stopsRun).map(errorOf);
  const causes = refusingCauses(outcome).filter(({ message }) => !errors.some((error) => message.includes(error)));
  const verdicts = [...causes.map(({ urn, message }) => refused(labeled(urn, message))), ...found];
  const refusals = verdicts.flatMap(({ kind, text }) => (kind === "refused" ? text : []));
  if (verdicts.length > 0) outcome.verdicts = verdicts;
  if (refusals.length > 0) outcome.refusals = refusals;
}

/**
 * Must follow a preview. The program would stop the update too, but the preview knows the engine's exact steps.
 * @throws Error with all refusals
 */
export function stopIfRefused({ outcome, tracker }: StackRun, reported: Reported = tracker.reported): void {
  const refusals = verdictsIn(reported).filter(stopsRun);
  if (refusals.length === 0) return;
  addVerdicts(outcome, reported);
  throw new Error(reasonsIn(refusals));
}

/** Returns whether a preview has planned all steps, and has only failed for its refusals. */
export function hasRefusedPlan({ tracker, phase, stopped }: StackRun, error: unknown): boolean {
  const refusals = tracker.warningsWith("refused-plan").map(({ text }) => text);
  const { causes } = failureOf(error, { tracker, during: phase, interrupted: false, touched: false, command: "" });
  return !stopped.aborted && causes.every(({ message }) => refusals.includes(message));
}
