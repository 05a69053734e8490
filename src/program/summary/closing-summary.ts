/** Ends a preview of plain Pulumi with the summary that `orrery preview` shows. */

import { setImmediate as nextTurn } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import type { StackFiles } from "../../config/load.ts";
import { printable } from "../../config/printable.ts";
import { sortedReleases, warningTexts } from "../../model/chart-text.ts";
import { messageOf } from "../../model/message.ts";
import { encodeReport } from "../../model/reports.ts";
import { types } from "../../model/resource-types.ts";
import { chainOf } from "../../model/urn.ts";
import { withoutColorTags } from "../../operations/hooks/chart-report.ts";
import { engineCommand } from "../../operations/hooks/engine-command.ts";
import { type PreviewRecord, startRecord } from "../../operations/hooks/preview-record.ts";
import { readOwnState } from "../../operations/hooks/read-state.ts";
import { aroundDeletions } from "../../operations/sdk-patches/end-of-plan.ts";
import { sharedStack } from "../names.ts";
import type { Outputs } from "../options.ts";
import { clusterOutputsIn } from "../read/cluster-outputs.ts";
import { type Comparison, changedReleases, viewOf } from "./comparison.ts";
import { findingLines, isRefused } from "./findings-text.ts";
import { downstreamMovesOf, movesOf } from "./moves.ts";
import type { Change, Plan } from "./plan.ts";
import { countChanges, planLines, refusedHeadline } from "./plan-text.ts";
import { PlannedSteps } from "./planned-steps.ts";
import { Reports, setReports } from "./reports.ts";
import { followersOf } from "./version-changes.ts";

/**
 * Runs the program of a preview. The summary follows the engine's last step, or the failure of the program.
 * @param program calls back with the stack files once it has read them
 */
export async function withClosingSummary(
  stack: string,
  program: (onRead: (files: StackFiles) => void) => Promise<Outputs>,
): Promise<Outputs> {
  const record = startRecord();
  const { verb } = engineCommand();
  const steps = new PlannedSteps();
  let comparison: Comparison | undefined;
  /** @param thrown errors of the program */
  const show = async (thrown: string[] = []): Promise<void> => {
    const isDestroy = [...record.deletions].some((urn) => chainOf(urn).includes(types.deletionGuard));
    if (isDestroy || verb === "destroy") return;
    const plan = planOf(stack, record, steps.changes(record.deletions), comparison);
    const review: Reports["review"] = { comparison, overrides: plan.overrides, moves: plan.moves };
    void pulumi.log.debug(encodeReport({ kind: "review", review }));
    const failure = { causes: [...record.errors, ...thrown.map((message) => ({ message }))] };
    const text = summaryOf({ ...plan, failure }, comparison !== undefined && record.errors.length === 0);
    if (text) await pulumi.log.info(withoutColorTags(printable(text)));
  };
  const warn = (error: unknown): Promise<void> => pulumi.log.warn(`the summary is incomplete: ${messageOf(error)}`);
  let followers: Comparison["followers"];
  const running = program(({ clusters }) => {
    if (stack === sharedStack) followers = followersOf(clusters);
  });
  const compare = async (): Promise<void> => {
    const state = await readOwnState();
    steps.findRemoved(state);
    comparison = { before: viewOf(clusterOutputsIn(state)), after: viewOf(await running), followers };
  };
  aroundDeletions(
    () => compare().catch(warn),
    // Wait one turn of the event loop, because the last reports are still resolving their URNs.
    () =>
      nextTurn()
        .then(() => show())
        .catch(warn),
  );
  return running.catch((error: unknown) => {
    void show([messageOf(error)]).catch(warn);
    throw error;
  });
}

function planOf(stack: string, record: PreviewRecord, steps: Change[], comparison?: Comparison): Plan {
  const reports = new Reports();
  for (const { report, urn } of record.reports) reports.receive(report, urn);
  const changes = steps.map((step) => reports.explained(step));
  const plan: Plan = {
    stack,
    changes,
    comparison,
    charts: sortedReleases(reports.charts),
    overrides: record.overrides,
    moves: [...movesOf(stack, changes, comparison?.after.addons ?? []), ...downstreamMovesOf(stack, changes)],
    // Pulumi shows all warnings. The summary repeats those of charts, and those with effects, such as the replacement
    // of machines.
    warnings: [
      ...warningTexts(reports.charts),
      ...[...reports.reported.warnings.values()].flatMap(({ text, effects, reason }) =>
        effects?.length || reason === "pending-release" ? text : [],
      ),
    ],
  };
  setReports(plan, reports.reported, record.errors);
  return plan;
}

/**
 * Returns the summary, or undefined if there is nothing to report: the program can't tell a preview without changes
 * from the preview of a refresh. It omits the error that has ended a preview early, because Pulumi prints that itself.
 */
function summaryOf(plan: Plan, isComplete: boolean): string | undefined {
  const lines = [...planLines(plan, isComplete, "ORRERY_VERBOSE=1"), ...findingLines(withShortDecisions(plan))];
  if (lines.length === 0 && !isRefused(plan)) return undefined;
  const counts = isComplete && plan.changes.length > 0 ? countChanges(plan.changes, true) : undefined;
  // `changes` omits components, but Pulumi counts those for the releases of `shared`, so mention them instead.
  const hasNewVersions = plan.comparison && changedReleases(plan.comparison).length > 0;
  const uncounted = hasNewVersions ? "releases to update" : "no resources to change";
  const result = counts ?? (isComplete ? uncounted : "planning failed");
  return [isRefused(plan) ? refusedHeadline(plan, counts) : `${plan.stack}: ${result}`, ...lines].join("\n");
}

/**
 * Shortens the refusal for risks that the user must still fix or accept, because Pulumi prints the full warning too.
 */
function withShortDecisions(plan: Plan): Plan {
  const open = plan.verdicts?.find(({ guard }) => guard === "open-decisions")?.text;
  const shorten = (text: string): string => (text === open ? text.replace(/:\n.*/s, "; see the warning above") : text);
  return { ...plan, refusals: plan.refusals?.map(shorten) };
}
