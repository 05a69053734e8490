/** Reads from a management cluster and its downstream clusters without the Talos API. */
import { requireCredential } from "../../../model/credentials.ts";
import type { KubeconfigPath } from "../../../model/kubeconfig.ts";
import type { RunningCluster } from "../../../operations/clients/cluster-tools.ts";
import { withKubectl } from "../../../operations/clients/kubectl.ts";
import { type KubernetesNode, KubernetesNodes } from "../../../operations/clients/kubernetes-nodes.ts";
import { quickRequests } from "../../../operations/clients/query-cluster.ts";
import type { Management } from "../../../operations/managed/running-cluster.ts";

/** Returns access to a management cluster with short timeouts, for a status. @param kubeconfig path of the file */
export function quickManagement(talos: string, kubeconfig: KubeconfigPath): Management {
  return { talos, kubectl: quickRequests(kubeconfig) };
}

/** Reads a downstream cluster's nodes from its Kubernetes API, without the Talos API. */
export async function readDownstreamNodes({ storedKubeconfig }: RunningCluster): Promise<KubernetesNode[]> {
  const access = requireCredential(await storedKubeconfig?.(), "kubeconfig");
  return withKubectl(access, "cannot read its nodes", (kubectl) => new KubernetesNodes(kubectl).nodes());
}
