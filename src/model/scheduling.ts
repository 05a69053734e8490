import type { ClusterFacts, NodePlan } from "./facts.ts";

/** Key of the taint of control planes that only run system pods. */
export const controlPlaneTaint = "node-role.kubernetes.io/control-plane";

/**
 * Returns whether ordinary pods run on control planes: if the stack file enables it, or if there are no other nodes.
 * @param configured `machine.scheduleOnControlPlanes`
 */
export function podsOnControlPlanes(
  configured: boolean | undefined,
  nodes: readonly Pick<NodePlan, "role">[],
): boolean {
  return configured ?? !nodes.some(({ role }) => role === "worker");
}

/** Returns the number of nodes that accept ordinary pods, which tolerate no taints. */
export function nodesForPods(facts: Pick<ClusterFacts, "nodes" | "podsOnControlPlanes">): number {
  return facts.nodes.filter((node) => acceptsPods(facts, node)).length;
}

export function acceptsPods(facts: Pick<ClusterFacts, "nodes" | "podsOnControlPlanes">, node: NodePlan): boolean {
  return (node.role === "worker" || podsOnControlPlanes(facts.podsOnControlPlanes, facts.nodes)) && !rejectsPods(node);
}

function rejectsPods({ settings }: NodePlan): boolean {
  return (settings.taints ?? []).some(keepsPodsAway);
}

export function keepsPodsAway({ effect }: { effect?: string }): boolean {
  return effect !== "PreferNoSchedule";
}
