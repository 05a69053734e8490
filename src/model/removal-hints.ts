import type { NodePlan } from "./facts.ts";

/** Returns how a node leaves its cluster. The number of control planes must stay odd, so one cannot just be removed. */
export function removalSteps(role: NodePlan["role"] | undefined, what = "the node"): string {
  return role === "controlplane"
    ? `exchange ${what} for another control plane (docs/networks.md#exchange-a-control-plane)`
    : `remove ${what}, deploy the cluster`;
}

/** Returns the hint for a setting that only a new node can get. */
export function addAgainHint(role: NodePlan["role"] | undefined): string {
  return `to change it anyway, ${removalSteps(role)}, then add it again`;
}
