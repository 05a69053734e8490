/**
 * Decides whether etcd keeps its quorum without a node. Pure functions, which return their reasons; none means yes.
 * Source: etcd.io/docs: more than half of the voting members must be healthy. A learner does not vote.
 */

import { waitReasons } from "../../model/guards.ts";
import { shortName } from "../../model/node-names.ts";
import type { EtcdHealth } from "../clients/cluster-nodes.ts";
import { alarmReason } from "../clients/etcd-status.ts";
import { learnerHint } from "../etcd/learners.ts";

export interface Member {
  id: string;
  /** Name of its node; empty if it has never started. */
  name: string;
  /** False if it does not answer. Learners are not asked. */
  healthy: boolean;
  learner: boolean;
}

/** The observed state of etcd. */
export interface Etcd {
  /** The control plane nodes in the stack file. */
  planned: EtcdHealth[];
  /**
   * The members as a healthy member lists them, including nodes that have left the stack file. Empty if none is
   * healthy.
   */
  members: Member[];
}

/** The node that goes down, and how. */
interface Absence {
  node: string;
  /** Whether its member stops for certain. */
  interrupts: boolean;
}

/** Returns why etcd would lose its quorum while a node is down. A single member has none to lose. */
export function reasonsAgainstAbsence(etcd: Etcd, absence: Absence): string[] {
  return waitReasons("quorum", absenceProblems(etcd, absence));
}

function absenceProblems({ planned, members }: Etcd, { node, interrupts }: Absence): string[] {
  if (!planned.some(({ healthy }) => healthy))
    return [alarmReason(planned) ?? "no control plane has a healthy etcd member"];
  const voters = members.filter(({ learner }) => !learner);
  const learners = members.filter(({ learner }) => learner);
  const awaited = ({ name, id }: Member): string => {
    const isPlanned = planned.some((each) => each.node.name === name);
    return `${name || id} is still an etcd learner${isPlanned ? ` (${learnerHint(name)})` : ""}`;
  };
  // A reboot would interrupt the promotion of the node's own learner.
  const own = learners.find(({ name }) => shortName(name) === shortName(node));
  if (own && interrupts) return [awaited(own)];
  // A single voter has no quorum to keep. It only waits for learners to be promoted, so that they can cover for it.
  if (voters.length === 1) {
    // Identify the voter by its health, which only a voting member has. Its name in etcd can differ from the node's.
    const isTheVoter = planned.every((each) => !each.healthy || each.node.name === node);
    return isTheVoter ? learners.map(awaited) : [];
  }
  const others = voters.filter(({ name }) => shortName(name) !== shortName(node));
  const needed = quorumOf(voters);
  const remaining = others.length - unhealthyIn(others).length;
  if (remaining >= needed) return [];
  const unhealthy = unhealthyIn(voters);
  // A healthy pair allows changes that don't interrupt the node. Otherwise, neither member could ever change.
  const isHealthyPair = members.length === 2 && unhealthy.length === 0;
  if (isHealthyPair && !interrupts) return [];
  return [
    `etcd has ${voters.length} members and needs ${needed}; without ${node} only ${remaining} would be healthy` +
      (unhealthy.length > 0 ? ` (not healthy: ${unhealthy.join(", ")})` : "") +
      (learners.length > 0 ? "" : hintFor({ planned, members }, { isHealthyPair })),
    ...learners.map(awaited),
  ];
}

/**
 * Returns advice to append to the refusal. Existing nodes change before new nodes join and old nodes leave, so adding
 * or removing members only helps in a separate `up`.
 */
function hintFor({ planned, members }: Etcd, { isHealthyPair }: { isHealthyPair: boolean }): string {
  const isAsPlanned =
    planned.length === members.length && members.every(({ name }) => planned.some(({ node }) => node.name === name));
  if (!isAsPlanned)
    return "; to add and remove control plane nodes first, restore the previous settings of all others and run `up`";
  return isHealthyPair ? "; revert this change, and first add or remove a control plane" : "";
}

/** Returns why etcd would have no quorum after a member has left it. Other nodes that will be removed still count. */
export function reasonsAgainstLeaving(leaving: Pick<Member, "name" | "learner">, others: Member[]): string[] {
  return waitReasons("removal-quorum", leaving.learner ? [] : leavingProblems(leaving.name, others));
}

function leavingProblems(name: string, others: Member[]): string[] {
  const staying = others.filter(({ learner }) => !learner);
  if (staying.length === 0) return [`${name} is the only etcd member`];
  const [unhealthy, needed] = [unhealthyIn(staying), quorumOf(staying)];
  if (staying.length - unhealthy.length >= needed) return [];
  return [
    `etcd would have ${staying.length} ${staying.length === 1 ? "member" : "members"} without ${name} ` +
      `and needs ${needed} healthy ones (unhealthy: ${unhealthy.sort().join(", ")})`,
  ];
}

function quorumOf(voters: Member[]): number {
  return Math.floor(voters.length / 2) + 1;
}

function unhealthyIn(members: Member[]): string[] {
  return members.filter(({ healthy }) => !healthy).map(({ name }) => name);
}
