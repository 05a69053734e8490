/**
 * Decides whether a node may leave its cluster, and in which steps. Pure functions: `../removal.ts` observes and acts.
 * A deleted control plane node that is still an etcd member would eventually cost the quorum, and the cluster.
 */

import { rolloutSetting } from "../../../config/rollout.ts";
import type { EtcdHealth, GateNode } from "../../clients/cluster-nodes.ts";
import { alarmReason } from "../../clients/etcd-status.ts";
import type { EtcdMember } from "../../clients/talosctl.ts";
import { type Member, reasonsAgainstLeaving } from "../../health/quorum.ts";

/** Observations that are only made if the decision asks for them. */
export interface FurtherFacts {
  /**
   * etcd's members, as the first healthy control plane node lists them. `others` is empty unless the leaving node is a
   * member.
   */
  members: { own?: EtcdMember; others: Member[] };
  /** State of etcd on the leaving node. `not-ready` includes that it does not answer. */
  ownEtcd: "has-cluster" | "empty" | "not-ready";
  /** Whether all remaining control plane nodes are known to have no etcd data. */
  areOthersEmpty: boolean;
}

export interface EtcdFacts extends Partial<FurtherFacts> {
  /** The control plane nodes that stay. */
  remaining: EtcdHealth[];
  /** Name of the planned node with the address of the leaving one: the renamed machine, or its replacement. */
  successor?: string;
}

export interface Membership {
  /** Member of the leaving node; undefined if it has none. */
  member?: EtcdMember;
  /** A remaining control plane node with a healthy member. */
  witness: GateNode;
}

export type EtcdDecision =
  | ({ kind: "go" } & Membership)
  /** There is no cluster that the node could leave: it was never bootstrapped, or has lost all control plane nodes. */
  | { kind: "no-cluster" }
  | { kind: "wait"; reasons: string[] }
  /** etcd has an alarm, which waiting doesn't clear. */
  | { kind: "alarm"; reason: string }
  /** The caller must observe the fact in `next`, and then decide again. */
  | { kind: "observe"; next: "members"; witness: GateNode }
  | { kind: "observe"; next: "ownEtcd" | "areOthersEmpty" };

/** Decides whether etcd tolerates the removal of a node. Even a worker's removal needs a healthy etcd member. */
export function mayLeaveEtcd(facts: EtcdFacts): EtcdDecision {
  const { remaining, successor, members } = facts;
  const alarm = alarmReason(remaining);
  if (alarm) return { kind: "alarm", reason: alarm };
  const healthy = remaining.filter((each) => each.healthy).map(({ node }) => node);
  const [witness] = healthy;
  if (!witness) return withoutWitness(facts);
  if (!members) return { kind: "observe", next: "members", witness };
  const { own: member, others } = members;
  // A healthy member with the address of a planned node belongs to that node, even if its name differs.
  if (!member || healthy.some(({ name }) => name === successor)) return { kind: "go", witness };
  const reasons = reasonsAgainstLeaving({ name: member.hostname, learner: member.learner }, others);
  return reasons.length > 0 ? { kind: "wait", reasons } : { kind: "go", witness, member };
}

/** Handles the case that no remaining member is healthy: the removal is only allowed if no node has etcd data. */
function withoutWitness({ remaining, ownEtcd, areOthersEmpty }: EtcdFacts): EtcdDecision {
  const wait: EtcdDecision = { kind: "wait", reasons: ["no remaining control plane has a healthy etcd member"] };
  if (!ownEtcd) return { kind: "observe", next: "ownEtcd" };
  // Keep a node that has etcd data, because the remaining nodes may all be about to join it.
  if (ownEtcd === "has-cluster") return wait;
  // Keep the only control plane node unless it is known to be empty. It has all etcd data, even if it does not answer.
  if (remaining.length === 0 && ownEtcd !== "empty") return wait;
  if (areOthersEmpty === undefined) return { kind: "observe", next: "areOthersEmpty" };
  return areOthersEmpty ? { kind: "no-cluster" } : wait;
}

/** A node whose removal etcd tolerates, and whose data has other copies. */
interface Departure {
  name: string;
  hasMember: boolean;
  /** Whether its machine keeps running afterwards, as bare metal does. */
  keepsRunning: boolean;
  /** Whether a user replaces this node by its name. */
  isReplaced: boolean;
  /** Whether a planned node has its address. */
  hasSuccessor: boolean;
  /** Replicas that have not recovered in time. */
  recovering: string[];
  /**
   * Control plane node whose removal has failed in this run. It blocks the removal of other etcd members, which Pulumi
   * has already started and would not stop.
   */
  unfinished: string | undefined;
}

/** Steps before the node leaves etcd and Kubernetes. If one fails, the node is uncordoned. */
export type ReversibleStep = "hand-over-leaders" | "announce" | "drain" | "hand-over-vip" | "check-again";
export type FinalStep = "leave-etcd" | "delete-from-kubernetes" | "reset-machine";

export type RemovalPlan =
  | { kind: "refuse"; reason: string }
  | { kind: "remove"; announcement: string; reversible: ReversibleStep[]; final: FinalStep[] };

export function planRemoval(departure: Departure): RemovalPlan {
  const { name, hasMember, keepsRunning, hasSuccessor, recovering, unfinished = name } = departure;
  if (recovering.length > 0) {
    const hint = `if this node is the cause, ${rolloutSetting("requireReady: false")} skips the wait`;
    return { kind: "refuse", reason: `${recovering.join("; ")} (${hint})` };
  }
  if (hasMember && unfinished !== name) return { kind: "refuse", reason: `the removal of ${unfinished} has failed` };
  return {
    kind: "remove",
    announcement: `${name} is drained and leaves the cluster${fateOf(departure)}`,
    reversible: [
      ...onlyIf(hasMember, "hand-over-leaders"),
      "announce",
      "drain",
      // Skip this if another node has taken over the address, because the requests would reach that node.
      ...onlyIf(hasMember && !hasSuccessor, "hand-over-vip"),
      // The drain and the handover can take minutes.
      "check-again",
    ],
    final: [
      ...onlyIf(hasMember, "leave-etcd"),
      "delete-from-kubernetes",
      // Reset a machine that keeps running, or it would join the cluster again at its next boot.
      ...onlyIf(keepsRunning && !hasSuccessor, "reset-machine"),
    ],
  };
}

function fateOf({ keepsRunning, isReplaced, hasSuccessor }: Departure): string {
  if (isReplaced) return "; its system disk is erased";
  if (!keepsRunning) return "; its VM is deleted with all its disks";
  return hasSuccessor ? "" : "; its machine is wiped";
}

function onlyIf<const Step>(isNeeded: boolean, step: Step): Step[] {
  return isNeeded ? [step] : [];
}
