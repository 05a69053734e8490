import type { RunningCluster, Tools } from "../../clients/cluster-tools.ts";
import { kubectlFor } from "../../clients/kubectl.ts";
import { KubernetesNodes } from "../../clients/kubernetes-nodes.ts";

let files = 0;

/**
 * Returns tools that fall back to the kubeconfig in the state.
 * Kubernetes can answer although the Talos API of no control plane does, which normally supplies the kubeconfig.
 */
export function withStoredAccess(tools: Tools, { storedKubeconfig }: RunningCluster): Tools {
  const stored = async (error: unknown): Promise<KubernetesNodes> => {
    const text = await storedKubeconfig?.();
    if (!text) throw error;
    // Writing a file again would empty it for calls that are in progress.
    return new KubernetesNodes(kubectlFor(await tools.write(`stored-kubeconfig-${files++}`, text)));
  };
  return { ...tools, kubectl: () => tools.kubectl().catch(stored) };
}
