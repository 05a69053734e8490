import type { KubeconfigPath, KubeconfigText } from "../../model/kubeconfig.ts";
import { type Kubectl, kubectlFor, withKubectl } from "./kubectl.ts";
import { KubernetesNodes } from "./kubernetes-nodes.ts";

/** Returns kubectl with a short timeout, for clusters that may not be available. */
export function quickKubectl(kubeconfig: KubeconfigPath): Kubectl {
  return kubectlFor(kubeconfig, AbortSignal.timeout(15_000));
}

/** Like {@link quickKubectl}, with the timeout for each request. */
export function quickRequests(kubeconfig: KubeconfigPath): Kubectl {
  return (...args) => quickKubectl(kubeconfig)(...args);
}

/** Returns the JSON of `kubectl get`; undefined if the cluster does not answer. */
export function queryCluster(kubeconfig: KubeconfigPath, ...args: string[]): Promise<string | undefined> {
  return quickKubectl(kubeconfig)("get", ...args, "--output", "json").catch(() => undefined);
}

export function isKubernetesReady(kubeconfig: KubeconfigText): Promise<boolean> {
  return withKubectl(kubeconfig, "Kubernetes", (kubectl) => new KubernetesNodes(kubectl).ready()).catch(() => false);
}
