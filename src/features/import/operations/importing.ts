import { featureParts } from "../../../features.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import type { RunningCluster } from "../../../operations/clients/cluster-description.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";

/** A further member of `Reading`: what other features read for an import. */
export interface Importing {
  /**
   * Reads the objects that the new state must record, so that later plans keep what runs.
   * @param cluster undefined if Kubernetes does not answer
   */
  records?(plan: ClusterPlan, cluster: RunningCluster | undefined): Promise<KubernetesObject[]>;
}

export async function recordsOfFeatures(plan: ClusterPlan, cluster?: RunningCluster): Promise<KubernetesObject[]> {
  const found = featureParts<Importing>("reading").map(async (each) => each.records?.(plan, cluster) ?? []);
  return (await Promise.all(found)).flat();
}
