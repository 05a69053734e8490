/** Decides the order in which a rollout changes the nodes of a cluster. */
import type { Deployed, NodePlan } from "../../model/facts.ts";
import { holderLast } from "../health/vip.ts";

const zoneLabel = "topology.kubernetes.io/zone";

/**
 * Returns the nodes in the order of a rollout, grouped by those that change together: control planes one at a time,
 * then waves of workers.
 *
 * By default, a wave has a tenth of the workers, all in the same zone, and at most half of the zone and of each pool.
 * The replicas of a workload or volume are usually in different zones, and pods that are bound to a zone can move
 * within it.
 * @param workersAtOnce size of a wave, regardless of zones and pools. @default see above
 */
export function rolloutWaves(nodes: NodePlan[], workersAtOnce?: number): NodePlan[][] {
  const workers = nodes.filter(({ role }) => role === "worker");
  const most = workersAtOnce ?? Math.max(1, Math.round(workers.length / 10));
  const waves = nodes.filter(({ role }) => role === "controlplane").map((node) => [node]);
  let left = workers;
  for (let [first] = left; first; [first] = left) {
    const zone = zoneOf(first);
    const near = left.filter((node) => zoneOf(node) === zone);
    const far = workersAtOnce === undefined ? [] : left.filter((node) => zoneOf(node) !== zone);
    const wave: NodePlan[] = [];
    for (const node of [...near, ...far]) {
      const isAllowed = wave.length === 0 || workersAtOnce !== undefined || leavesHalf([...wave, node], workers);
      if (wave.length < most && isAllowed) wave.push(node);
    }
    waves.push(wave);
    left = left.filter((node) => !wave.includes(node));
  }
  return waves;
}

/**
 * Maps each worker to the nodes that must be healthy before it can change: the previous wave, or all control plane
 * nodes. New workers do not wait, because the cluster does not use them yet.
 */
export function rolloutPredecessors(waves: NodePlan[][], deployed: Deployed): Map<string, string[]> {
  const predecessors = new Map<string, string[]>();
  let before = [...controlPlanePredecessors(waves.flat(), deployed).keys()];
  for (const wave of waves) {
    const names = wave.filter((node) => node.role === "worker" && isConfigured(node, deployed)).map(({ name }) => name);
    for (const name of names) predecessors.set(name, before);
    if (names.length > 0) before = names;
  }
  return predecessors;
}

/**
 * Maps each control plane node to the one that must be healthy before it can change. Empty for a new cluster. A node
 * that joins a running cluster also waits, because it changes the etcd quorum.
 * @param holder the node with the VIP, which changes last among the running control plane nodes. @default unknown
 */
export function controlPlanePredecessors(
  nodes: NodePlan[],
  deployed: Deployed,
  holder?: string,
): Map<string, string[]> {
  const controlPlanes = nodes.filter(({ role }) => role === "controlplane");
  const running = controlPlanes.findLastIndex((node) => isConfigured(node, deployed)) + 1;
  if (running === 0) return new Map();
  const order = [...holderLast(controlPlanes.slice(0, running), holder), ...controlPlanes.slice(running)].map(
    ({ name }) => name,
  );
  return new Map(order.map((name, index) => [name, order.slice(Math.max(0, index - 1), index)]));
}

function isConfigured({ name }: NodePlan, deployed: Deployed): boolean {
  return deployed.nodes.get(name)?.address !== undefined;
}

/** Returns the failure domain of a node: its zone label, else the host of its VM, else its name. */
function zoneOf({ name, settings, vm }: NodePlan): string {
  return settings.labels?.[zoneLabel] ?? vm?.host ?? name;
}

function leavesHalf(wave: NodePlan[], workers: NodePlan[]): boolean {
  return [zoneOf, ({ pool }: NodePlan) => pool].every((groupOf) =>
    wave.every((node) => {
      const isSame = (other: NodePlan) => groupOf(other) === groupOf(node);
      return wave.filter(isSame).length * 2 <= workers.filter(isSame).length;
    }),
  );
}
