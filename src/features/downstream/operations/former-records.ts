/** Records the former defaults of the downstream clusters that an imported cluster already manages. */
import type { KubernetesObject } from "../../../model/facts.ts";
import type { RunningCluster } from "../../../operations/clients/cluster-description.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { formerRecords } from "../guards/former-downstream.compat.ts";
import { downstreamSecrets, pushSecrets, talosControlPlanes } from "../operations/downstream-secrets.ts";

export function readFormerRecords(plan: ClusterPlan, cluster: RunningCluster | undefined): Promise<KubernetesObject[]> {
  return formerRecords(
    plan,
    cluster && {
      secrets: () => downstreamSecrets(cluster),
      pushes: () => pushSecrets(cluster),
      controlPlanes: () => talosControlPlanes(cluster),
    },
  );
}
