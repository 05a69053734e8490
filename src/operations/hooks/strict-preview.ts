/**
 * Strict mode: fails a preview of plain Pulumi if a guard refuses a change, instead of only warning.
 * `failingRefusalsOf` decides which refusals count, from the Pulumi command and `ORRERY_FAIL_ON_REFUSAL`.
 */

import * as pulumi from "@pulumi/pulumi";
import { verdictOfChange, verdictsOfUpgrade } from "../../model/effects.ts";
import { type GuardName, guards } from "../../model/guards.ts";
import { failingRefusalsOf, failsPreview } from "../../model/preview-variables.ts";
import type { Report } from "../../model/reports.ts";
import { type ReportedVerdict, refused } from "../../model/verdict.ts";
import { failAfterPlan } from "../sdk-patches/late-failure.ts";
import { currentRun, type RunStore } from "../sdk-patches/run-store.ts";
import { engineCommand } from "./engine-command.ts";

const strictRuns = new WeakSet<RunStore>();

/**
 * Fails the preview on any later refusal, in strict mode.
 * The Orrery CLI must not call this: it evaluates the verdicts itself, and its `up` also begins with a preview.
 */
export function watchRefusals(): void {
  if (pulumi.runtime.isDryRun() && failingRefusalsOf(engineCommand()) !== "none") strictRuns.add(currentRun());
}

export function failIfStrict(report: Report): void {
  if (strictRuns.has(currentRun())) failForRefusals(verdictsIn(report).filter(({ guard }) => !waitsForStep(guard)));
}

export function failForRefusals(verdicts: readonly ReportedVerdict[]): void {
  const isFailing = verdicts.some((verdict) => failsPreview(verdict, failingRefusalsOf(engineCommand())));
  if (isFailing && strictRuns.delete(currentRun()))
    failAfterPlan("`up` would refuse a change; the other messages have the reasons");
}

/** Returns whether a guard's refusal is deferred: with `--target`, it only fails the steps that it affects. */
export function waitsForStep(guard?: string): boolean {
  return engineCommand().selection.targets.length > 0 && guards[guard as GuardName]?.affects !== undefined;
}

function verdictsIn(report: Report): ReportedVerdict[] {
  if (report.kind === "upgrade") return verdictsOfUpgrade(report.upgrade);
  if (report.kind === "change") return [verdictOfChange("", report.change) ?? []].flat();
  if (report.kind !== "warning" || !report.warning.effects?.includes("refusal")) return [];
  // Without a verdict, the warning does not stop `up` before its first change.
  return [report.warning.verdict ?? refused(report.warning.text, { isProvisional: true })];
}
