/** Reads from a management cluster and its downstream clusters without the Talos API. */
import { requireCredential } from "../../../model/credentials.ts";
import type { KubeconfigPath } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import { type Observation, observe } from "../../../model/observation.ts";
import type { RunningCluster } from "../../../operations/clients/cluster-description.ts";
import type { KubernetesNode } from "../../../operations/clients/kubernetes-nodes.ts";
import { LiveCluster, quick } from "../../../operations/clients/live-cluster.ts";
import type { Management } from "../../../operations/managed/downstream-cluster.ts";

/** Returns access to a management cluster with short timeouts, for a status. @param kubeconfig path of the file */
export function quickManagement(talos: string, kubeconfig: KubeconfigPath): Management {
  return { talos, kubectl: LiveCluster.atFile(kubeconfig, quick).kubectl };
}

/** Returns the Applications of Argo CD in JSON. */
export function observeApplications(kubeconfig: KubeconfigPath): Promise<Observation<string>> {
  const { kubectl } = LiveCluster.atFile(kubeconfig, quick);
  return observe(() => kubectl("get", "applications.argoproj.io", "--namespace", "argocd", "--output", "json"));
}

/** Reads a downstream cluster's nodes from its Kubernetes API, without the Talos API. */
export async function readDownstreamNodes({ storedKubeconfig }: RunningCluster): Promise<KubernetesNode[]> {
  const access = requireCredential(await storedKubeconfig?.(), "kubeconfig");
  return explained("cannot read its nodes", LiveCluster.at(access).kubernetes.nodes());
}
