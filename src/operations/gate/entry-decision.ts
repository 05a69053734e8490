/**
 * Plans the steps that prepare a node's change once the cluster can tolerate it, such as the drain. Pure
 * functions: `gate.ts` observes and acts.
 */

import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import type { KubernetesNode } from "../clients/kubernetes-nodes.ts";
import { owingReboot } from "../health/absence.ts";
import type { NodeUpdate } from "../health/rollout-state.ts";

interface Entry {
  node: GateNode;
  update: Pick<NodeUpdate, "reboot" | "owesReboot" | "changesLeaders" | "cutsPower">;
  /** Whether its new network settings are tried out first. */
  hasTrial: boolean;
  planned: GateNode[];
  /** The setting `rollout.requireReady`. */
  requireReady: boolean;
  /** Nodes in Kubernetes. Empty if it does not answer, and undefined if it was not asked. */
  seen: KubernetesNode[] | undefined;
}

type EntryStep =
  /**
   * Gives another control plane node the reboot that an interrupted run has left out, and waits until the cluster
   * tolerates this change again.
   */
  | { action: "finish-reboot"; node: GateNode }
  /** Waits until the controller manager and the scheduler of another node have worked as leaders. */
  | { action: "hand-over-leaders" }
  | { action: "try-settings" }
  /** Drains the node unless {@link isHung}, and checks the other nodes again. */
  | { action: "drain" }
  | { action: "check-again" };

interface EntryPlan {
  steps: EntryStep[];
  /** Whether the node only counts as healthy afterwards if a controller manager and a scheduler work as leaders. */
  checksLeaders: boolean;
}

export function planEntry({ node, update, hasTrial, planned, requireReady, seen }: Entry): EntryPlan {
  const isControlPlane = node.role === "controlplane";
  const steps: EntryStep[] = [];
  // A setting that an interrupted run has left untested on one control plane node must not reach a second one.
  if (isControlPlane && update.owesReboot) {
    const others = controlPlanesOf(planned).filter(({ name }) => name !== node.name);
    for (const other of owingReboot(others, seen ?? [])) steps.push({ action: "finish-reboot", node: other });
  }
  const checksLeaders = isControlPlane && requireReady && update.changesLeaders === true;
  if (checksLeaders && !isSilent(seen)) steps.push({ action: "hand-over-leaders" });
  if (hasTrial) steps.push({ action: "try-settings" });
  if (update.reboot) steps.push({ action: "drain" });
  // The handover and the trial can take minutes, in which another node can fail.
  else if (checksLeaders || hasTrial) steps.push({ action: "check-again" });
  return { steps, checksLeaders };
}

/**
 * Returns whether a node is unresponsive, so that its VM restarts without a drain. That only happens if the user has
 * asked for a power cycle.
 */
export function isHung(
  { node, update, seen }: Pick<Entry, "node" | "update" | "seen">,
  { hasTalosAnswered }: { hasTalosAnswered: boolean },
): boolean {
  if (!update.cutsPower) return false;
  const isReady = seen?.some(({ name, ready }) => name === node.name && ready);
  return isSilent(seen) || (!hasTalosAnswered && !isReady);
}

/** Returns whether the Kubernetes API is down, so that it can neither move pods nor elect leaders. */
export function isSilent(seen: Entry["seen"]): boolean {
  return seen?.length === 0;
}
