/** Finds the nodes that do not work before a run changes them. */

import { observe } from "../../model/observation.ts";
import { offlineHint } from "../../model/offline.ts";
import { tryUntil } from "../../util/wait.ts";
import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import type { KubernetesNode } from "../clients/kubernetes-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { reporting } from "../clients/progress.ts";
import type { Talosctl } from "../clients/talosctl.ts";
import { describeCause, diagnoseNode, isFault } from "../observed/node-causes.ts";
import { waitsForNetwork } from "./health.ts";

/** Time in which an API server that only restarts answers again. */
const restartSeconds = 60;

export function isDown(seen: KubernetesNode): boolean {
  return !seen.ready && !waitsForNetwork(seen);
}

/** Returns the nodes that are not ready, or whose static pods crash. @throws Error if Kubernetes does not answer */
export async function findBroken(nodes: GateNode[], { kubernetes }: Tools): Promise<GateNode[]> {
  const [seen, pods] = await Promise.all([kubernetes.nodes(), kubernetes.mirrorPods()]);
  const crashing = pods.filter(({ ready, problem }) => !ready && problem?.endsWith("BackOff"));
  const names = [
    ...seen.filter(isDown).map(({ name }) => name),
    ...crashing.map(({ name }) => name.replace(/^kube-(apiserver|controller-manager|scheduler)-/, "")),
  ];
  return nodes.filter(({ name }) => names.includes(name));
}

/**
 * Returns the only control plane of a cluster if its API server is down. Talos must confirm that, because the network
 * can also be the cause.
 */
export async function findWithoutApi(
  { cluster, progress }: Pick<OperationOptions, "cluster" | "progress">,
  { kubernetes, talosctl }: Tools,
): Promise<GateNode[]> {
  const [node, ...others] = controlPlanesOf([...cluster.nodes, ...(cluster.offline ?? [])]);
  if (!node || others.length > 0) return [];
  let isStopped = false;
  const poll = reporting("waiting for Kubernetes", progress, async () => {
    if (await kubernetes.ready()) return [];
    isStopped ||= await isApiServerStopped(node, talosctl);
    return [`the API server on ${node.name} does not answer`];
  });
  return (await tryUntil(poll, restartSeconds)).length > 0 && isStopped ? [node] : [];
}

/** Returns whether Talos confirms that no API server container runs on a node; false if Talos does not answer. */
export async function isApiServerStopped(node: GateNode, talosctl: Talosctl): Promise<boolean> {
  const containers = await observe(() => talosctl.call(node, ["containers", "--kubernetes"], { timeoutSeconds: 10 }));
  return containers.isKnown && !/:kube-apiserver\b.*CONTAINER_RUNNING/.test(containers.value.stdout);
}

/** Describes why a node is not ready; undefined if Talos reports no cause, or if the node may only be starting. */
export async function describeBroken(node: GateNode, talosctl: Talosctl): Promise<string | undefined> {
  const answer = await observe(() => talosctl.machineStatus(node));
  // Without a status, the diagnosis asks again, and reports a node that does not answer.
  const status = answer.isKnown ? answer.value : undefined;
  const causes = await diagnoseNode(node, talosctl, { status });
  const lasting = status && status.stage !== "running" ? causes.filter(isFault) : causes;
  if (lasting.length === 0) return undefined;
  return `${node.name} is not ready: ${lasting.map(describeCause).join(", and ")}; ${offlineHint}`;
}
