import type { automation } from "@pulumi/pulumi";
import { resultJson } from "../../config/locations.ts";
import { sortedReleases } from "../../model/chart-text.ts";
import { afterSharedVariable } from "../../model/preview-variables.ts";
import { stopsRun } from "../../model/verdict.ts";
import { labeled } from "../../program/summary/labels.ts";
import type { Plan } from "../../program/summary/plan.ts";
import { setReports } from "../../program/summary/reports.ts";
import { hasFailedUp, recentOperations } from "../backend/state-folder.ts";
import { Tracker } from "../progress/tracker.ts";
import { refusingCauses } from "../run/verdicts.ts";
import { failureOf } from "../summary/failure.ts";

/** The plan of a stack, with the fields of `orrery preview --json`. Contains no secrets. */
export interface StackPreview extends Omit<Plan, symbol | "failure"> {
  /** `unchanged` if `up` has nothing to do, and `failed` if it is certain to refuse. */
  result: "planned" | "unchanged" | "failed";
  effects: NonNullable<Plan["effects"]>;
  refusals: string[];
  /** Changes that wait for another cluster. They don't affect `result`, because `up` leaves them out. */
  waitsFor: NonNullable<Plan["waitsFor"]>;
}

/**
 * Runs `stack.preview`, and returns what `up` would do. A preview that the program refuses is a result too.
 * @throws the error of the Automation API if Pulumi cannot run the program, or is interrupted
 */
export async function preview(stack: automation.Stack, options: automation.PreviewOptions = {}): Promise<StackPreview> {
  const tracker = new Tracker();
  const onEvent = (event: automation.EngineEvent): void => {
    tracker.take(event);
    options.onEvent?.(event);
  };
  let steps: automation.OpMap;
  try {
    steps = (await forReview(stack, options).preview({ ...options, onEvent })).changeSummary;
  } catch (error) {
    // Without an error from the engine, the CLI has failed before it started the program.
    if (tracker.errors.length === 0 || options.signal?.aborted) throw error;
    const failure = failureOf(error, { tracker, during: "planning", interrupted: false, touched: false, command: "" });
    const causes = refusingCauses({ failure });
    if (causes.length === 0) throw error;
    return resultOf(stack.name, tracker, "failed", causes);
  }
  // The tracker ignores the steps of components.
  const hasSteps = Object.entries(steps).some(([step, count]) => count > 0 && step !== "same" && step !== "read");
  // An `up` that has failed in its last wait leaves no difference, and must still be repeated.
  const hasWork = hasSteps || tracker.needsUpdate || hasFailedUp(await stack.history(recentOperations, 1, false));
  return resultOf(stack.name, tracker, hasWork ? "planned" : "unchanged");
}

/** Returns a stack whose preview includes the releases that `shared` has not published yet, as with `exec pulumi preview`. */
function forReview(stack: automation.Stack, { plan, expectNoChanges }: automation.PreviewOptions): automation.Stack {
  if (process.env[afterSharedVariable]) return stack;
  // Saved plans and `expectNoChanges` describe the cluster's next `up`, which reads the deployed `shared` stack.
  const envVars = { [afterSharedVariable]: plan || expectNoChanges ? "0" : "1", ...stack.workspace.envVars };
  return Object.assign(Object.create(stack), { workspace: Object.assign(Object.create(stack.workspace), { envVars }) });
}

function resultOf(
  stack: string,
  tracker: Tracker,
  ofEngine: StackPreview["result"],
  causes: Parameters<typeof setReports>[2] = [],
): StackPreview {
  const plan: Plan = {
    stack,
    changes: tracker.changes,
    charts: sortedReleases(tracker.charts),
    warnings: [...new Set(tracker.warnings.map(({ urn, text }) => labeled(urn, text)))],
    moves: [],
    ...tracker.review,
  };
  setReports(plan, tracker.reported, causes);
  const result = plan.verdicts?.some(stopsRun) ? "failed" : ofEngine;
  return JSON.parse(resultJson({ result, effects: [], refusals: [], waitsFor: [], ...plan }));
}
