import { namedVersion } from "../../addons/versions/named-version.ts";
import type { Deployed } from "../../model/facts.ts";
import { onlineNodes } from "../../model/offline.ts";
import { addedAndRemoved, changed, sizeChanges } from "../../operations/observed/desired-state.ts";
import type { StoredCluster } from "../../operations/observed/stored-state.ts";
import { chartKey, plannedCharts } from "../../program/charts/planned-charts.ts";
import { changedCharts, storedCharts } from "../../program/charts/stored-charts.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { isSameRelease } from "../../program/staging/release-record.ts";
import type { ClusterSummary } from "./stack-summary.ts";

interface Baseline {
  stored?: StoredCluster;
  release?: Deployed["release"];
  /** @default the charts of downstream clusters are not compared */
  deployed?: Deployed;
  /** Leaves out versions, because the cluster keeps its release on purpose. @default false */
  isHeld?: boolean;
}

/** Returns the differences between a stack file and its state that show without a run of the program. */
export function pendingChanges(plan: ClusterPlan, summary: ClusterSummary, baseline: Baseline): string[] {
  const { stored, deployed, isHeld } = baseline;
  if (stored && !stored.hasOutputs) return ["finish the first `up`"];
  const { nodes } = plan.facts;
  const addons = summary.addons.flatMap(({ name, version, delivery }) => {
    const next = plan.addons.find((addon) => addon.name === name);
    if (!next) return [];
    const versions =
      isHeld && namedVersion(name, plan.facts)?.source !== "cluster" ? [] : changed(name, version, next.version);
    return [...versions, ...changed(`the delivery of ${name}`, delivery, next.delivery)];
  });
  const downstream = (deployed ? changedCharts(plannedCharts(plan), storedCharts(deployed)) : [])
    .filter(({ cluster, source }) => cluster && (!isHeld || source === "cluster"))
    .flatMap((each) => changed(chartKey(each), each.from, each.chart.version));
  return [
    ...(summary.upgradingTo ? ["finish the interrupted upgrade"] : []),
    ...(isHeld ? [] : releaseChanges(plan, summary, baseline)),
    ...addedAndRemoved("node", summary.nodes, nodes),
    ...addedAndRemoved(
      "the offline mark of",
      summary.nodes.filter(({ offline }) => offline),
      nodes.filter(({ isOffline }) => isOffline),
    ),
    ...sizeChanges(stored?.nodes ?? [], onlineNodes(nodes)),
    ...addedAndRemoved("add-on", summary.addons, plan.addons),
    ...addons,
    ...downstream,
    ...addedAndRemoved("downstream cluster", summary.downstream, plan.managed ?? []),
  ];
}

function releaseChanges({ facts, addons }: ClusterPlan, summary: ClusterSummary, { release }: Baseline): string[] {
  const versions = [
    ...changed("Talos", summary.release.talos, facts.release.talos),
    ...changed("Kubernetes", summary.release.kubernetes, facts.release.kubernetes),
  ];
  if (versions.length > 0 || summary.release.cilium !== facts.release.cilium) return versions;
  const hasNewCharts = summary.addons.some(({ name, version }) =>
    addons.some((next) => next.name === name && next.version !== version),
  );
  return release && !isSameRelease(hasNewCharts ? { ...release, charts: facts.release.charts } : release, facts.release)
    ? [`apply the other settings of release ${facts.releaseName}`]
    : [];
}
