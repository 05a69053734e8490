/** Helpers for the replicas, disruption budgets, tolerations and node placement of add-ons' pods. */
import { z } from "zod";
import { controlPlaneTaint, keepsPodsAway, nodesForPods, podsOnControlPlanes } from "../model/scheduling.ts";
import type { ClusterFacts, KubernetesObject, NodePlan } from "./addon.ts";

type Nodes = Pick<ClusterFacts, "nodes" | "podsOnControlPlanes">;

export const replicaSettings = z.strictObject({
  /** Number of replicas. For an operator, only one is active. @default 2, or 1 if only one node accepts pods */
  replicas: z.number().int().min(1).optional(),
});

/**
 * Returns the number of replicas of a workload: the configured number, or two if two nodes accept its pods.
 * @param nodeCount nodes that accept the workload. @default those that accept ordinary pods
 */
export function replicasOf(facts: Nodes, configured?: number, nodeCount = nodesForPods(facts)): number {
  return configured ?? Math.max(1, Math.min(2, nodeCount));
}

/** Returns the number of copies of data: the configured number, or three if three nodes accept pods. */
export function dataCopiesOf(facts: Nodes, configured?: number): number {
  return configured ?? Math.max(1, Math.min(3, nodesForPods(facts)));
}

/**
 * Returns whether a disruption budget is useful, so that one replica runs while another one moves. On a single node, a
 * budget would only prevent the node from being drained.
 */
export function canMoveReplicas(facts: Nodes, copies: number, nodeCount = nodesForPods(facts)): boolean {
  return copies > 1 && nodeCount > 1;
}

/** Returns the chart values of a disruption budget, which is only enabled if it is useful. */
export function budgetValues(facts: Nodes, copies: number, limit: Record<string, number> = { minAvailable: 1 }) {
  return canMoveReplicas(facts, copies) ? { enabled: true, ...limit } : { enabled: false };
}

/** Returns a disruption budget for charts without one; nothing if it would not be useful. */
export function disruptionBudgetOf(
  facts: Nodes,
  copies: number,
  { name, namespace, matchLabels }: { name: string; namespace: string; matchLabels: Record<string, string> },
  nodeCount?: number,
): KubernetesObject[] {
  if (!canMoveReplicas(facts, copies, nodeCount)) return [];
  return [
    {
      apiVersion: "policy/v1",
      kind: "PodDisruptionBudget",
      metadata: { name, namespace },
      spec: { maxUnavailable: 1, selector: { matchLabels } },
    },
  ];
}

/** Spreads the replicas of a workload over the available nodes; a single node gets all of them. */
export function spreadOverNodes(matchLabels: Record<string, string>): Record<string, unknown>[] {
  return [
    {
      maxSkew: 1,
      topologyKey: "kubernetes.io/hostname",
      whenUnsatisfiable: "ScheduleAnyway",
      labelSelector: { matchLabels },
    },
  ];
}

/**
 * Toleration for the network and DNS pods. Talos' cloud controller manager needs them before it can remove this taint
 * from new nodes.
 */
export const uninitializedToleration = {
  key: "node.cloudprovider.kubernetes.io/uninitialized",
  operator: "Exists",
  effect: "NoSchedule",
};

/** Toleration for the taint of control planes that accept only system pods. */
export const controlPlaneToleration = {
  key: "node-role.kubernetes.io/control-plane",
  operator: "Exists",
  effect: "NoSchedule",
} as const;

export function tolerationsOf(nodes: readonly NodePlan[]): { key: string; operator: "Exists"; effect: string }[] {
  const taints = nodes.flatMap(({ settings }) => settings.taints ?? []);
  const distinctTaints = new Set(taints.map(({ key, effect }) => `${key} ${effect}`));
  return [...distinctTaints].sort().map((taint) => {
    const [key = "", effect = ""] = taint.split(" ");
    return { key, operator: "Exists", effect };
  });
}

/**
 * Returns the nodes that get a pod of a DaemonSet. A selector is ignored if the stack file sets its label on no node,
 * because another tool can set that label.
 */
export function daemonNodes(
  facts: Nodes & Pick<ClusterFacts, "clusterApi">,
  tolerations: readonly { key?: string }[],
  nodeSelector: Record<string, unknown> = {},
): NodePlan[] {
  // In a downstream cluster, every node counts: all its machines have the same image, and its pools can be empty.
  if (facts.clusterApi) return [...facts.nodes];
  const isReserved = !podsOnControlPlanes(facts.podsOnControlPlanes, facts.nodes);
  const selected = Object.entries(nodeSelector).filter(([label]) =>
    facts.nodes.some(({ settings }) => settings.labels?.[label] !== undefined),
  );
  return facts.nodes.filter(({ role, settings: { taints = [], labels = {} } }) => {
    const keys = taints.filter(keepsPodsAway).map(({ key }) => key);
    if (role === "controlplane" && isReserved) keys.push(controlPlaneTaint);
    const isTolerated = (taint: string): boolean => tolerations.some(({ key }) => !key || key === taint);
    return keys.every(isTolerated) && selected.every(([label, value]) => labels[label] === String(value));
  });
}

/** Returns the address families of a service for users: both if the cluster is dual-stack. */
export function serviceFamilies(serviceSubnets: readonly string[]): { ipFamilyPolicy: string; ipFamilies: string[] } {
  return {
    ipFamilyPolicy: serviceSubnets.length > 1 ? "RequireDualStack" : "SingleStack",
    ipFamilies: serviceSubnets.map((cidr) => (cidr.includes(":") ? "IPv6" : "IPv4")),
  };
}
