/** Fails a preview of plain Pulumi for its refusals, if `exec` or the user requests that. */
import * as pulumi from "@pulumi/pulumi";
import { verdictOfChange, verdictsOfUpgrade } from "../../model/effects.ts";
import { failingRefusals, failsPreview } from "../../model/preview-variables.ts";
import type { Report } from "../../model/reports.ts";
import { type ReportedVerdict, refused } from "../../model/verdict.ts";
import { failAfterPlan } from "../sdk-patches/late-failure.ts";
import { currentRun, type RunStore } from "../sdk-patches/run-store.ts";

const strictRuns = new WeakSet<RunStore>();

/**
 * Fails the preview on any later refusal, in strict mode.
 * The Orrery CLI must not call this: it evaluates the verdicts itself, and its `up` also begins with a preview.
 */
export function watchRefusals(): void {
  if ((failingRefusals() ?? "none") !== "none" && pulumi.runtime.isDryRun()) strictRuns.add(currentRun());
}

export function failIfStrict(report: Report): void {
  const isFailing = verdictsIn(report).some((verdict) => failsPreview(verdict, failingRefusals()));
  if (isFailing && strictRuns.delete(currentRun()))
    failAfterPlan("`up` would refuse a change; the other messages have the reasons");
}

function verdictsIn(report: Report): ReportedVerdict[] {
  if (report.kind === "upgrade") return verdictsOfUpgrade(report.upgrade);
  if (report.kind === "change") return [verdictOfChange("", report.change) ?? []].flat();
  if (report.kind !== "warning" || !report.warning.effects?.includes("refusal")) return [];
  // Without a verdict, the warning does not stop `up` before its first change.
  return [report.warning.verdict ?? refused(report.warning.text, { isProvisional: true })];
}
