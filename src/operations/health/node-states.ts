/** Reads from Kubernetes whether nodes are ready or cordoned, and waits until they are ready. */

import type { KubeconfigPath } from "../../model/kubeconfig.ts";
import { observe } from "../../model/observation.ts";
import { type Unmet, waitUntil } from "../../util/wait.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { type KubernetesNode, KubernetesNodes } from "../clients/kubernetes-nodes.ts";
import { LiveCluster, quick } from "../clients/live-cluster.ts";
import { type Progress, reporting } from "../clients/progress.ts";
import type { SharedAnswers } from "../clients/shared-answers.ts";
import { ofNodes, withCauses } from "./wait-causes.ts";

/** The states of a node. Their names are values in the JSON output. */
const nodeStates = {
  ready: { isReady: true },
  "ready, cordoned": { isReady: true, isCordoned: true },
  "not ready": { isDown: true },
  "not ready, cordoned": { isDown: true, isCordoned: true },
  "not joined": { isDown: true },
  offline: { isDown: true },
  "offline, but running": { isDown: true },
  unknown: {},
};

export type NodeState = keyof typeof nodeStates;

export function factsOfState(state: string): { isReady?: boolean; isDown?: boolean; isCordoned?: boolean } {
  return nodeStates[state as NodeState] ?? {};
}

/** Reads the state of a cluster's nodes, by name; undefined if it does not answer. */
export async function readNodeStates(
  kubeconfig: KubeconfigPath,
  answers?: SharedAnswers,
): Promise<Map<string, NodeState> | undefined> {
  const { kubectl } = answers ?? LiveCluster.atFile(kubeconfig, quick);
  const nodes = await observe(() => new KubernetesNodes(kubectl).nodes());
  return nodes.isKnown ? new Map(nodes.value.map((node) => [node.name, stateOf(node)])) : undefined;
}

export function stateOf({ ready, cordoned, cordonedByRun }: KubernetesNode): NodeState {
  return `${ready ? "ready" : "not ready"}${cordoned || cordonedByRun ? ", cordoned" : ""}`;
}

/**
 * Waits until all nodes of a cluster are ready. Pulumi already finishes when a new machine has received its
 * configuration, before the machine has installed Talos.
 * @param cluster used to read from Talos why nodes are not ready. @default no causes
 * @returns nodes that are not ready after the timeout, with their state
 * @throws the reason if the signal is aborted
 */
export function waitForNodes(
  kubeconfig: KubeconfigPath,
  nodes: string[],
  timeoutSeconds: number,
  signal: AbortSignal,
  progress?: Progress,
  cluster?: RunningCluster,
): Promise<string[]> {
  const unready = async (): Promise<Unmet[]> => {
    const states = await readNodeStates(kubeconfig);
    if (!states) return ["the cluster is not available"];
    return nodes.flatMap((node) => {
      const state = states.get(node) ?? "not joined";
      return factsOfState(state).isReady ? [] : [{ text: `${node} is ${state}`, node, phase: "becoming ready" }];
    });
  };
  const explained = cluster
    ? withCauses(ofNodes(cluster.nodes, new LiveCluster(cluster, { signal })), unready)
    : unready;
  const poll = reporting("Kubernetes", progress, explained, `${nodes.length} nodes`);
  return waitUntil(() => {
    signal.throwIfAborted();
    return poll();
  }, timeoutSeconds);
}
