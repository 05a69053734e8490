import type { Deployed } from "../../facts/facts.ts";
import { onlineNodes } from "../../facts/offline.ts";
import type { StoredCluster } from "../../operations/picture/stored.ts";
import { addedAndRemoved, changed, sizeChanges } from "../../operations/picture/wanted.ts";
import { isSameRelease } from "../../stacks/checks/staging.ts";
import type { ClusterPlan } from "../../stacks/plan/plan.ts";
import type { ClusterSummary } from "./stack-summary.ts";

interface Baseline {
  stored?: StoredCluster;
  release?: Deployed["release"];
  /** Leaves out versions, because the cluster keeps its release on purpose. @default false */
  isHeld?: boolean;
}

/** Returns the differences between a stack file and its state that show without a run of the program. */
export function pendingChanges(plan: ClusterPlan, summary: ClusterSummary, baseline: Baseline): string[] {
  const { stored, isHeld } = baseline;
  if (stored && !stored.hasOutputs) return ["finish the first `up`"];
  const { nodes } = plan.facts;
  const addons = summary.addons.flatMap(({ name, version, delivery }) => {
    const next = plan.addons.find((addon) => addon.name === name);
    if (!next) return [];
    const versions = isHeld ? [] : changed(name, version, next.version);
    return [...versions, ...changed(`the delivery of ${name}`, delivery, next.delivery)];
  });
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
    ...addedAndRemoved("downstream cluster", summary.downstream, plan.downstream?.clusters ?? []),
  ];
}

function releaseChanges({ facts }: ClusterPlan, summary: ClusterSummary, { release }: Baseline): string[] {
  const versions = [
    ...changed("Talos", summary.release.talos, facts.release.talos),
    ...changed("Kubernetes", summary.release.kubernetes, facts.release.kubernetes),
  ];
  if (versions.length > 0 || summary.release.cilium !== facts.release.cilium) return versions;
  return release && !isSameRelease(release, facts.release)
    ? [`apply the other settings of release ${facts.releaseName}`]
    : [];
}
