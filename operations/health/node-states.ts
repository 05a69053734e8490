import { waitUntil } from "../../machines/wait.ts";
import { type KubernetesNode, KubernetesNodes } from "../clients/kubernetes-nodes.ts";
import { quickKubectl } from "../clients/query-cluster.ts";

/** Reads the state of a cluster's nodes, by name; undefined if it does not answer. */
export async function readNodeStates(kubeconfig: string): Promise<Map<string, string> | undefined> {
  const nodes = await new KubernetesNodes(quickKubectl(kubeconfig)).nodes().catch(() => undefined);
  return nodes && new Map(nodes.map((node) => [node.name, stateOf(node)]));
}

export function stateOf({ ready, cordoned, cordonedByRun }: KubernetesNode): string {
  return `${ready ? "ready" : "not ready"}${cordoned || cordonedByRun ? ", cordoned" : ""}`;
}

/**
 * Waits until all nodes of a cluster are ready. The engine finishes when a new machine has received its configuration,
 * and the machine then installs itself.
 * @returns nodes that are not ready after the timeout, with their state
 * @throws the reason if the signal is aborted
 */
export function waitForNodes(
  kubeconfig: string,
  nodes: string[],
  timeoutSeconds: number,
  signal: AbortSignal,
): Promise<string[]> {
  return waitUntil(async () => {
    signal.throwIfAborted();
    const states = await readNodeStates(kubeconfig);
    if (!states) return ["the cluster is not available"];
    return nodes.flatMap((node) => {
      const state = states.get(node) ?? "not joined";
      return state.startsWith("ready") ? [] : [`${node} is ${state}`];
    });
  }, timeoutSeconds);
}
