import { clusterLabel } from "../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { ClusterTools, type RunningCluster } from "../../../operations/clients/cluster-tools.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { listObjects, listType } from "../../../operations/clients/kubectl.ts";

/** @throws Error if Kubernetes does not answer */
export function downstreamSecrets(cluster: RunningCluster): Promise<KubernetesObject[]> {
  return new ClusterTools(cluster, AbortSignal.timeout(300_000)).use(async ({ kubectl }) =>
    listObjects<KubernetesObject>((await kubectl()).kubectl, "secrets", "--all-namespaces", "--selector", clusterLabel),
  );
}

/** @throws Error if Kubernetes does not answer */
export function pushSecrets(cluster: RunningCluster): Promise<KubernetesObject[]> {
  return new ClusterTools(cluster, AbortSignal.timeout(300_000)).use(async ({ kubectl }) =>
    listType<KubernetesObject>((await kubectl()).kubectl, "pushsecrets.external-secrets.io"),
  );
}

/** @throws Error if Kubernetes does not answer */
export function talosControlPlanes(cluster: RunningCluster): Promise<KubernetesObject[]> {
  return new ClusterTools(cluster, AbortSignal.timeout(300_000)).use(async ({ kubectl }) =>
    listType<KubernetesObject>((await kubectl()).kubectl, resourceTypes.controlPlane),
  );
}
