/** Fails a preview of plain Pulumi for each refusal, if the user requests that. */
import * as pulumi from "@pulumi/pulumi";
import { isStrict, strictVariable } from "../../model/guards.ts";
import type { Report } from "../../model/reports.ts";
import { failAfterPlan } from "../sdk-patches/late-failure.ts";
import { currentRun, type RunStore } from "../sdk-patches/run-store.ts";

const strictRuns = new WeakSet<RunStore>();

/**
 * Makes any later refusal fail the preview, in strict mode.
 * The Orrery CLI must not call this: it evaluates the verdicts itself, and its `up` also begins with a preview.
 */
export function watchRefusals(): void {
  if (isStrict() && pulumi.runtime.isDryRun()) strictRuns.add(currentRun());
}

export function failIfStrict(report: Report): void {
  if (isRefusal(report) && strictRuns.delete(currentRun()))
    failAfterPlan(`a change is refused, and ${strictVariable} is set; the other messages have the reasons`);
}

function isRefusal(report: Report): boolean {
  if (report.kind === "change") return report.change.impact === "refusal";
  if (report.kind === "upgrade") return report.upgrade.blockers.length > 0;
  return report.kind === "warning" && report.warning.effects?.includes("refusal") === true;
}
