import type { ReleaseChanges, UncheckedRelease } from "../../model/chart-changes.ts";
import { describeChange, describeUpgrade, verdictOfChange, verdictsOfUpgrade } from "../../model/effects.ts";
import type { Report } from "../../model/reports.ts";
import { nameOf } from "../../model/urn.ts";
import { errorOf, type ReportedVerdict, refused, stopsRun } from "../../model/verdict.ts";
import { labeled } from "./labels.ts";
import { type Change, type Plan, type Reported, reported } from "./plan.ts";
import { plannedEffects } from "./planned-effects.ts";

/** Collects the reports (structured messages about planned changes) that the program sends in one Pulumi operation. */
export class Reports {
  readonly reported: Reported = { changes: new Map(), warnings: new Map() };
  readonly charts: ReleaseChanges[] = [];
  readonly uncheckedReleases: UncheckedRelease[] = [];
  /** True if an update would only change data that Orrery keeps in the state, and no real resource. */
  hasOutdatedRecords = false;
  review?: Pick<Plan, "comparison" | "overrides" | "moves">;
  /** The cluster's outputs. Only set for a `Cluster` in the user's program, whose stack can have other outputs. */
  clusterView?: Record<string, unknown>;
  private readonly values = new Map<string, string[]>();

  receive(report: Report, urn = ""): void {
    if (report.kind === "change") this.reported.changes.set(urn, report.change);
    else if (report.kind === "chart") this.charts.push(report.release);
    else if (report.kind === "unchecked-release") this.uncheckedReleases.push(report.release);
    else if (report.kind === "values") this.values.set(urn, report.lines);
    else if (report.kind === "outdated-records") this.hasOutdatedRecords = true;
    else if (report.kind === "fix") this.reported.fixes = [...new Set(this.reported.fixes).add(report.text)].sort();
    else if (report.kind === "review") this.review = report.review as Reports["review"];
    else if (report.kind === "cluster-view") this.clusterView = report.view;
    else if (report.kind === "upgrade") this.reported.upgrade = report.upgrade;
    else {
      const text = labeled(urn, withoutColors(report.warning.text));
      this.reported.warnings.set(text, { ...report.warning, text });
    }
  }

  /** Returns a change with its reported effect and values. */
  explained(change: Change): Change {
    const planned = this.reported.changes.get(change.urn);
    const values = this.values.get(change.urn);
    return { ...change, ...(planned && { effect: describeChange(planned) }), ...(values && { values }) };
  }
}

/** An error that counts as a refusal. */
interface Rejection {
  urn?: string;
  message: string;
}

/** Adds the reports to a plan that already has its changes. */
export function setReports(outcome: Plan, reports: Reported, rejections: Rejection[]): void {
  outcome[reported] = reports;
  if (reports.fixes) outcome.fixes = reports.fixes;
  if (reports.upgrade) outcome.upgrade = describeUpgrade(reports.upgrade);
  setVerdicts(outcome, reports, rejections);
  const effects = plannedEffects(outcome, reports);
  if (effects.length > 0) outcome.effects = effects;
  setWaits(outcome, reports.warnings);
}

/** Adds the changes that wait for a staging cluster to the plan. If one was reported several times, the last counts. */
export function setWaits(outcome: Plan, warnings: Reported["warnings"]): void {
  const all = [...warnings.values()].flatMap(({ waitsFor }) => waitsFor ?? []);
  const waits = new Map(all.map((wait) => [wait.addon ?? "", wait]));
  if (waits.size > 0) outcome.waitsFor = [...waits.keys()].sort().flatMap((key) => waits.get(key) ?? []);
}

export function setVerdicts(outcome: Plan, reports: Reported, rejections: Rejection[]): void {
  const found = verdictsIn(reports);
  const errors = found.filter(stopsRun).map(errorOf);
  const causes = rejections.filter(({ message }) => !errors.some((error) => message.includes(error)));
  const verdicts = [...causes.map(({ urn, message }) => refused(labeled(urn, message))), ...found];
  const refusals = verdicts.flatMap(({ kind, text }) => (kind === "refused" ? text : []));
  if (verdicts.length > 0) outcome.verdicts = verdicts;
  if (refusals.length > 0) outcome.refusals = refusals;
}

/**
 * Collects the guards' verdicts from the reports of a run.
 * The result is sorted, because the order of the engine's events varies.
 */
export function verdictsIn({ changes, upgrade, warnings }: Reported): ReportedVerdict[] {
  return [
    ...[...changes].flatMap(([urn, change]) => verdictOfChange(nameOf(urn), change) ?? []),
    ...(upgrade ? verdictsOfUpgrade(upgrade) : []),
    ...[...warnings.values()].flatMap(({ verdict, text }) => (verdict ? { ...verdict, text } : [])),
  ].sort((a, b) => a.text.localeCompare(b.text, "en", { numeric: true }));
}

/** Removes color tags such as `<{%fg 1%}>`. */
export function withoutColors(message: string): string {
  return message.replace(/<\{%.*?%\}>/g, "").trim();
}
