/**
 * Checks whether etcd and the nodes tolerate the absence of a node. Functions return reasons as text; an empty list
 * means yes.
 */

import { waitReasons } from "../../model/guards.ts";
import { shortName } from "../../model/node-names.ts";
import { controlPlanesOf, type EtcdHealth, type GateNode } from "../clients/cluster-nodes.ts";
import { alarmReason, isHealthyMember } from "../clients/etcd-status.ts";
import type { KubernetesNode } from "../clients/kubernetes-nodes.ts";
import type { EtcdMember, Talosctl } from "../clients/talosctl.ts";

export function readEtcdHealth(nodes: GateNode[], talosctl: Talosctl): Promise<EtcdHealth[]> {
  return Promise.all(
    controlPlanesOf(nodes).map(async (node) => {
      const status = await talosctl.etcdStatus(node).catch(() => undefined);
      return { node, healthy: isHealthyMember(status), alarms: status?.alarms };
    }),
  );
}

/** @param asked recent state of planned nodes. @default read from the members */
export function memberStates(members: EtcdMember[], talosctl: Talosctl, asked: EtcdHealth[] = []) {
  return Promise.all(
    members.map(async ({ hostname: name, address }) => {
      const planned = asked.find(({ node }) => shortName(node.name) === name || node.address === address);
      const healthy = planned?.healthy ?? (await talosctl.etcdHealthy({ name, address }).catch(() => false));
      return { name: planned?.node.name ?? name, healthy };
    }),
  );
}

/**
 * Returns why etcd would lose its quorum without a node; empty for a single control plane.
 * @param interrupts whether the node stops. A cluster with two control planes could otherwise never change.
 */
export async function quorumReasons(
  etcd: EtcdHealth[],
  leaving: GateNode,
  talosctl: Talosctl,
  interrupts = true,
): Promise<string[]> {
  return waitReasons("quorum", await quorumProblems(etcd, leaving, talosctl, interrupts));
}

async function quorumProblems(
  etcd: EtcdHealth[],
  leaving: GateNode,
  talosctl: Talosctl,
  interrupts: boolean,
): Promise<string[]> {
  const witnesses = etcd.filter(({ healthy }) => healthy).map(({ node }) => node);
  const witness = witnesses.find(({ name }) => name !== leaving.name) ?? witnesses[0];
  if (!witness) return [alarmReason(etcd) ?? "no control plane has a healthy etcd member"];
  const all = await talosctl.etcdMembers(witness);
  const members = all.filter(({ learner }) => !learner);
  // Once the learners vote, the cluster survives the absence of its first member.
  if (members.length === 1 && all.length > 1 && witness.name === leaving.name) {
    return all.filter(({ learner }) => learner).map(({ hostname, id }) => `${hostname || id} is still an etcd learner`);
  }
  const needed = Math.floor(members.length / 2) + 1;
  // A node that is no longer planned is a member until it is removed.
  const states = await memberStates(members, talosctl, etcd);
  const remaining = states.filter(({ name, healthy }) => healthy && shortName(name) !== shortName(leaving.name)).length;
  if (members.length === 1 || remaining >= needed) return [];
  const unhealthy = states.filter(({ healthy }) => !healthy).map(({ name }) => name);
  // Existing nodes change before new ones join and old ones leave.
  const isPlanned =
    etcd.length === states.length && states.every(({ name }) => etcd.some(({ node }) => node.name === name));
  const isPair = all.length === 2 && unhealthy.length === 0;
  if (isPair && !interrupts) return [];
  return [
    `etcd has ${members.length} members and needs ${needed}; without ${leaving.name} only ${remaining} would be healthy` +
      (unhealthy.length > 0 ? ` (not healthy: ${unhealthy.join(", ")})` : "") +
      (isPair && isPlanned ? "; revert this change, and first add or remove a control plane" : "") +
      (isPlanned
        ? ""
        : "; to add and remove control plane nodes first, restore the previous settings of all others and run `up`"),
  ];
}

/** Returns why a node can never pass the gate with an interruption; undefined if it can, or if etcd does not answer. */
export async function pairProblem(nodes: GateNode[], name: string, talosctl: Talosctl): Promise<string | undefined> {
  const node = controlPlanesOf(nodes).find((each) => each.name === name);
  const members = node && (await talosctl.etcdMembers(node).catch(() => undefined));
  if (members?.length !== 2 || members.some(({ learner }) => learner)) return undefined;
  if ((await memberStates(members, talosctl)).some(({ healthy }) => !healthy)) return undefined;
  return (
    "etcd has two members, and would lose its quorum without one of them; " +
    "revert the changes of the control plane nodes, add or remove a control plane with `up`, and then repeat them"
  );
}

export function readinessReasons(nodes: GateNode[], seen: KubernetesNode[], excused: ReadonlySet<string>): string[] {
  return seen
    .filter((node) => nodes.some(({ name }) => name === node.name))
    .filter((node) => !excused.has(node.name) && !node.ready && !waitsForNetwork(node))
    .map(({ name, message }) => `${name} is not ready${message ? `: ${message}` : ""}`);
}

/** Before the platform is installed, no node is ready, and there are no workloads to disturb. */
export function waitsForNetwork({ message }: KubernetesNode): boolean {
  return /cni plugin not initialized|cni config uninitialized|network plugin is not ready/i.test(message);
}
