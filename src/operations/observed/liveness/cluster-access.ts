import type { RunningCluster, Tools } from "../../clients/cluster-tools.ts";
import { kubectlFor } from "../../clients/kubectl.ts";
import { KubernetesNodes } from "../../clients/kubernetes-nodes.ts";

let files = 0;

/**
 * Returns tools that fall back to the kubeconfig in the state.
 * A control plane's Talos API normally supplies the kubeconfig, but Kubernetes can answer while all of those are down.
 */
export function withStoredAccess(tools: Tools, { storedKubeconfig }: RunningCluster): Tools {
  const stored = async (error: unknown): Promise<KubernetesNodes> => {
    const text = await storedKubeconfig?.();
    if (!text) throw error;
    // Use a new file each time, because rewriting one would empty it for calls that are in progress.
    return new KubernetesNodes(kubectlFor(await tools.write(`stored-kubeconfig-${files++}`, text)));
  };
  return { ...tools, kubectl: () => tools.kubectl().catch(stored) };
}
