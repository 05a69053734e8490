import { clusterLabel } from "../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import type { RunningCluster } from "../../../operations/clients/cluster-description.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { listObjects, listType } from "../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";

const limit = { seconds: 300 };

/** @throws Error if Kubernetes does not answer */
export function downstreamSecrets(cluster: RunningCluster): Promise<KubernetesObject[]> {
  return listObjects(
    new LiveCluster(cluster, limit).kubectl,
    "secrets",
    "--all-namespaces",
    "--selector",
    clusterLabel,
  );
}

/** @throws Error if Kubernetes does not answer */
export function pushSecrets(cluster: RunningCluster): Promise<KubernetesObject[]> {
  return listType(new LiveCluster(cluster, limit).kubectl, "pushsecrets.external-secrets.io");
}

/** @throws Error if Kubernetes does not answer */
export function talosControlPlanes(cluster: RunningCluster): Promise<KubernetesObject[]> {
  return listType(new LiveCluster(cluster, limit).kubectl, resourceTypes.controlPlane);
}
