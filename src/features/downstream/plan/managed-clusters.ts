import type { ClusterFacts } from "../../../model/facts.ts";
import type { HelperRelease, ManagedCluster } from "../../../program/plan/managed-cluster.ts";
import { downstreamValues, placeholderValues } from "../delivery/sveltos-downstream.ts";
import { chartOfAutoscaler } from "../resources/autoscaler.ts";
import type { DownstreamPlan } from "../resources/cluster-plan.ts";
import type { Downstream } from "./downstream.ts";

declare module "../../../program/charts/planned-charts.ts" {
  interface ChartsPlan {
    downstream?: Downstream;
  }
}

/** Describes the downstream clusters for the core, which checks their add-ons like those of the stack's own cluster. */
export function managedClusters({ clusters, addons, addonFacts, platform }: Downstream): ManagedCluster[] {
  return clusters.map((cluster): ManagedCluster => {
    const { name, backups, isParked } = cluster;
    const facts = addonFacts[name] as ClusterFacts;
    return {
      name,
      facts,
      addons: addons[name] ?? [],
      placeholders: placeholderValues(facts),
      annotations: downstreamValues(facts, true),
      settingsKeys: [["downstream", "clusters", name], ["downstream"]],
      deliveredBy: platform,
      helpers: helpersOf(cluster),
      services: cluster,
      backups,
      isParked,
    };
  });
}

function helpersOf({ name: cluster, autoscaler }: DownstreamPlan): HelperRelease[] {
  if (!autoscaler) return [];
  const { name, namespace, values } = autoscaler;
  const title = `autoscaler of downstream cluster ${cluster}`;
  return [{ name, namespace, values, title, chart: chartOfAutoscaler(autoscaler) }];
}
