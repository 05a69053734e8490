import type { KubeconfigPath, KubeconfigText } from "../../model/kubeconfig.ts";
import { type Observation, observe } from "../../model/observation.ts";
import { type Kubectl, kubectlFor, withKubectl } from "./kubectl.ts";
import { KubernetesNodes } from "./kubernetes-nodes.ts";

/** Returns kubectl with a short timeout, for clusters that may not be available. */
export function quickKubectl(kubeconfig: KubeconfigPath): Kubectl {
  return kubectlFor(kubeconfig, AbortSignal.timeout(15_000));
}

/** Like {@link quickKubectl}, but the timeout starts again for each request. */
export function quickRequests(kubeconfig: KubeconfigPath): Kubectl {
  return (...args) => quickKubectl(kubeconfig)(...args);
}

/** Returns the JSON of `kubectl get`, or why the request has failed. */
export function observeList(kubeconfig: KubeconfigPath, ...args: string[]): Promise<Observation<string>> {
  return observe(() => quickKubectl(kubeconfig)("get", ...args, "--output", "json"));
}

export async function isKubernetesReady(kubeconfig: KubeconfigText): Promise<boolean> {
  const ask = (kubectl: Kubectl) => new KubernetesNodes(kubectl).ready();
  const isReady = await observe(() => withKubectl(kubeconfig, "Kubernetes", ask));
  return isReady.isKnown && isReady.value;
}
