import { reasonsIn } from "../../model/guards.ts";
import { stopsRun } from "../../model/verdict.ts";
import { setVerdicts, verdictsIn } from "../../program/summary/reports.ts";
import type { Reported } from "../progress/tracker.ts";
import { type Cause, failureOf, hintFor } from "../summary/failure.ts";
import type { StackOutcome } from "../summary/outcome.ts";
import type { StackRun } from "./stack-run.ts";

/**
 * Returns the errors that count as refusals although they have no verdict, such as invalid settings and conditions.
 * Failures of the tools, such as a backend that cannot be opened, do not count.
 */
export function refusingCauses({ failure, conditions }: Pick<StackOutcome, "failure" | "conditions">): Cause[] {
  if (!failure || failure.interrupted || (failure.during !== "planning" && !conditions)) return [];
  return failure.causes.filter((cause) => cause.reason !== "lost-engine" && !hintFor([cause]));
}

export function addVerdicts(outcome: StackOutcome, reported: Reported): void {
  setVerdicts(outcome, reported, refusingCauses(outcome));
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
