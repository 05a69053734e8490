/** Reads the health of etcd's members. `quorum.ts` decides what it means. */

import { observe } from "../../model/observation.ts";
import { controlPlanesOf, type EtcdHealth, type GateNode } from "../clients/cluster-nodes.ts";
import { isHealthyMember } from "../clients/etcd-status.ts";
import type { KubernetesNode } from "../clients/kubernetes-nodes.ts";
import type { EtcdMember, Talosctl } from "../clients/talosctl.ts";
import { isMemberOn } from "../etcd/learners.ts";
import { type Etcd, type Member, reasonsAgainstAbsence } from "./quorum.ts";

export function readEtcdHealth(nodes: GateNode[], talosctl: Talosctl): Promise<EtcdHealth[]> {
  return Promise.all(
    controlPlanesOf(nodes).map(async (node) => {
      const answer = await observe(() => talosctl.etcdStatus(node));
      // A member that does not answer counts as unhealthy.
      const status = answer.isKnown ? answer.value : undefined;
      return { node, healthy: isHealthyMember(status), alarms: status?.alarms, isLearner: status?.isLearner };
    }),
  );
}

type MemberState = Pick<Member, "name" | "healthy">;

/** Asks each member whether it is healthy. */
export function memberStates(members: EtcdMember[], talosctl: Talosctl): Promise<MemberState[]> {
  return Promise.all(members.map((member) => stateOf(member, talosctl, [])));
}

/** @param asked recent state of planned nodes, which are not asked again */
async function stateOf(member: EtcdMember, talosctl: Talosctl, asked: EtcdHealth[]): Promise<MemberState> {
  const { hostname: name, address } = member;
  const planned = asked.find(({ node }) => isMemberOn(member, node));
  if (planned) return { name: planned.node.name, healthy: planned.healthy };
  const isHealthy = await observe(() => talosctl.etcdHealthy({ name, address }));
  return { name, healthy: isHealthy.isKnown && isHealthy.value };
}

/** Adds their health to the etcd members. A node that is no longer planned is a member until it is removed. */
export function withHealth(listed: EtcdMember[], talosctl: Talosctl, asked: EtcdHealth[]): Promise<Member[]> {
  return Promise.all(
    listed.map(async (member): Promise<Member> => {
      const { id, hostname: name, learner } = member;
      if (!learner) return { id, learner, ...(await stateOf(member, talosctl, asked)) };
      return {
        id,
        learner,
        name: asked.find(({ node }) => isMemberOn(member, node))?.node.name ?? name,
        healthy: false,
      };
    }),
  );
}

/**
 * Adds etcd's member list to the health of the planned control plane nodes. The list comes from a healthy node,
 * preferably not the leaving one.
 */
export async function observeEtcd(planned: EtcdHealth[], leaving: GateNode, talosctl: Talosctl): Promise<Etcd> {
  const witnesses = planned.filter(({ healthy }) => healthy).map(({ node }) => node);
  const witness = witnesses.find(({ name }) => name !== leaving.name) ?? witnesses[0];
  return { planned, members: witness ? await withHealth(await talosctl.etcdMembers(witness), talosctl, planned) : [] };
}

/** Returns why etcd would lose its quorum while a node reboots, for repairs that skip the full health check. */
export async function quorumReasons(planned: EtcdHealth[], node: GateNode, talosctl: Talosctl): Promise<string[]> {
  return reasonsAgainstAbsence(await observeEtcd(planned, node, talosctl), { node: node.name, interrupts: true });
}

/**
 * Returns a refusal if etcd has exactly two healthy members, so that neither node can reboot without losing quorum.
 * Returns undefined otherwise, or if etcd does not answer.
 */
export async function pairProblem(nodes: GateNode[], name: string, talosctl: Talosctl): Promise<string | undefined> {
  const node = controlPlanesOf(nodes).find((each) => each.name === name);
  const listed = node && (await observe(() => talosctl.etcdMembers(node)));
  // An unknown answer passes, because this check only refuses early. The quorum is checked again before the
  // interruption.
  if (!listed?.isKnown) return undefined;
  const members = listed.value;
  if (members.length !== 2 || members.some(({ learner }) => learner)) return undefined;
  if ((await memberStates(members, talosctl)).some(({ healthy }) => !healthy)) return undefined;
  return (
    "etcd has two members, and would lose its quorum without one of them; " +
    "revert the changes of the control plane nodes, add or remove a control plane with `up`, and then repeat them"
  );
}

/**
 * Returns whether a node only lacks its CNI plugin. Callers don't treat that as broken: before the add-ons are
 * installed, no node is ready, and there are no workloads to disturb.
 */
export function waitsForNetwork({ message }: KubernetesNode): boolean {
  return /cni plugin not initialized|cni config uninitialized|network plugin is not ready/i.test(message);
}
