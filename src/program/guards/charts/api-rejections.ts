/**
 * Decides which errors from the preliminary check of a chart against the cluster ("objections") refuse the update. An
 * objection is final, and becomes a refusal, unless an earlier step of the same run can remove its cause.
 */
import { waitsFor } from "../../../addons/plan/order.ts";
import type { ChartObject } from "../../../model/chart-changes.ts";
import { isBuiltIn } from "../../../operations/charts/manifest.ts";
import type { PlannedRelease } from "../../charts/changed-releases.ts";
import type { CheckedRelease, Objection } from "./release-check.ts";

/** Something that a run changes, or may change. */
export interface RunChange {
  /** Name of the downstream cluster. @default the stack's own cluster */
  cluster?: string;
  /** The add-on that makes the change. @default the change can precede every add-on */
  addon?: string;
  /** When the change happens, relative to the add-on's chart. A `hook` runs before Helm applies the chart. */
  stage: "before" | "hook" | "chart" | "after";
  /** The changed object. @default any object can change */
  object?: ChartObject;
  /** Whether the change only makes more kinds available in the API. @default false */
  onlyAddsKinds?: boolean;
}

/** Adds a refusal to each check for its final objections. @param others the run's changes outside of charts */
export function settled(checks: readonly CheckedRelease[], others: () => RunChange[]): CheckedRelease[] {
  const changes = checks.some(({ objections }) => objections?.length)
    ? [...others(), ...checks.flatMap(changesOf)]
    : [];
  return checks.map((check) => {
    const { release, objections = [] } = check;
    const final = objections.filter((each) => isFinal(each, release, changes));
    const unchecked = check.changes?.unchecked.filter((text) => !final.some(({ doubt }) => doubt === text)) ?? [];
    const isRendered = !final.some(({ reads }) => reads === "lookup");
    return {
      ...check,
      changes: isRendered && check.changes ? { ...check.changes, unchecked } : undefined,
      findings: [...check.findings, ...final.map(({ refusal }) => refusal)],
    };
  });
}

function changesOf({ release, changes, isComplete, objections = [], firstHooks = [] }: CheckedRelease): RunChange[] {
  const place = { cluster: release.cluster, addon: release.name };
  if (!changes || !isComplete) return [{ ...place, stage: "chart" }];
  const accepted = [
    ...changes.objects.filter((each) => !each.onlyVersionLabels),
    ...(changes.regenerated ?? []),
  ].filter(({ kind, name }) => !objections.some(({ object }) => object?.kind === kind && object.name === name));
  return [
    ...[...accepted, ...(changes.hooks ?? [])].map((object): RunChange => ({ ...place, stage: "chart", object })),
    ...firstHooks.map((object): RunChange => ({ ...place, stage: "hook", object })),
  ];
}

function isFinal(objection: Objection, release: PlannedRelease, changes: readonly RunChange[]): boolean {
  // An objection to a chart from Git is never final, because the same commit can remove its cause. If Pulumi hands the
  // chart to Argo CD, Flux or Sveltos, only an objection from admission rules can be final. These tools retry, so a
  // deletion at the end of the run, or an object that a controller creates later, can resolve the others.
  if (release.source === "git" || (release.source === "object" && objection.reads !== "rules")) return false;
  return !changes.some((change) => canPrecede(change, release, objection) && canResolve(change, release, objection));
}

function canPrecede({ cluster, addon, stage }: RunChange, release: PlannedRelease, { object }: Objection): boolean {
  if (cluster !== release.cluster) return false;
  if (addon === undefined || release.source !== "release") return true;
  if (addon !== release.name) return !waitsFor(addon, release.name, release.neighbors);
  // Helm renders the chart and resolves its kinds before it applies anything, so the chart's own objects cannot resolve
  // an error about the whole chart.
  return stage === "before" || (stage !== "after" && object !== undefined);
}

/** Kinds that Kubernetes' own admission reads. */
const rules = /Class$|^(LimitRange|ResourceQuota|ServiceCIDR|Mutating\w+)$/;

function canResolve(change: RunChange, release: PlannedRelease, { reads, object: rejected }: Objection): boolean {
  if (change.onlyAddsKinds) return reads === "kinds";
  const { addon = "", stage, object } = change;
  const isOfChart = stage === "chart" || stage === "hook";
  // A controller can create any object while the release waits for it.
  const isAwaited = release.source === "release" ? waitsFor(release.name, addon, release.neighbors) : isOfChart;
  if (reads === "anything" || (isAwaited && addon !== release.name)) return true;
  if (reads === "lookup") {
    const namespace = object?.namespace ?? release.neighbors.find(({ name }) => name === addon)?.namespace.name;
    return !isOfChart || namespace === release.namespace || object?.kind === "CustomResourceDefinition";
  }
  if (reads === "kinds") return !object || (isOfChart && object.kind === "CustomResourceDefinition");
  if (!object || !rejected || (stage === "hook" && /^(Job|Pod)$/.test(object.kind))) return true;
  if (object.kind === "Namespace") return object.name === rejected.namespace;
  // An operator can update its CRDs when it starts, which helps if Argo CD, Flux or Sveltos retries the chart.
  const canRedefine = object.kind === "CustomResourceDefinition" || (isOfChart && release.source !== "release");
  return rules.test(object.kind) || (canRedefine && !isBuiltIn({ ...rejected, metadata: rejected }));
}
