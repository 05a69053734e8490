import { type Footprint, objectOf } from "../../../addons/ownership/footprints.ts";
import { downstreamData } from "../../../addons/plan/lost-volumes.ts";
import type { Deployed, KubernetesObject } from "../../../model/facts.ts";
import { types } from "../../../model/resource-types.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { storedObjects } from "../../../program/read/stored-objects.ts";

/** All objects of a downstream cluster are in its namespace. */
export function newFootprints({ downstream }: ClusterPlan, deployed: Pick<Deployed, "resources">): Footprint[] {
  const stored: readonly Partial<KubernetesObject>[] = storedObjects(deployed, types.downstreamClusters).outputs;
  return (downstream?.clusters ?? []).flatMap(({ name, cluster, tenant, fromGit, isByTenant }): Footprint[] => {
    const isStored = stored.some(({ kind, metadata }) => kind === "Namespace" && metadata?.name === name);
    if (isStored || fromGit || isByTenant) return [];
    const objects = [tenant ?? cluster, objectOf("v1", "Namespace", name)];
    return [{ name: downstreamData(name), path: `downstream.clusters.${name}`, delivery: "direct", objects }];
  });
}
