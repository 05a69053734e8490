import type { ClusterFacts } from "../../../model/facts.ts";
import type { ManagedCluster } from "../../../program/plan/managed-cluster.ts";
import type { Downstream } from "./downstream.ts";

/** Describes the downstream clusters for the core, which checks their add-ons like those of the stack's own cluster. */
export function managedClusters({ clusters, addons, addonFacts }: Downstream): ManagedCluster[] {
  return clusters.map(({ name }) => ({ name, facts: addonFacts[name] as ClusterFacts, addons: addons[name] ?? [] }));
}
