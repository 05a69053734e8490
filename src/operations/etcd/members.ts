/** Reads the size, the quota and the alarms of each member of etcd. */

import { observe } from "../../model/observation.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { settingAt } from "../../talos/config/patches/stack-patches.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import type { EtcdStatus } from "../clients/etcd-status.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";

export const quotaSetting = "cluster.etcd.extraArgs.quota-backend-bytes";

/** Source: github.com/etcd-io/etcd, v3.7.1: server/storage/quota.go. */
export const defaultQuota: number = 2 * 2 ** 30;

export interface Member extends EtcdStatus {
  node: GateNode;
  quotaBytes: number;
}

export interface EtcdState {
  /** The members that have answered, without learners. */
  members: Member[];
  /** @default none */
  learners?: Member[];
  /** Control planes that did not answer. */
  silent: GateNode[];
  /** Control plane nodes that the stack file marks as `offline`. They were not asked. */
  offline: GateNode[];
}

/** Reads the status of a node's etcd member; undefined if it does not answer. */
export async function statusOf(node: NodeAddress, talosctl: Talosctl): Promise<EtcdStatus | undefined> {
  const status = await observe(() => talosctl.etcdStatus(node));
  return status.isKnown ? status.value : undefined;
}

export async function readEtcd(
  { nodes, offline = [] }: Pick<RunningCluster, "nodes" | "offline">,
  talosctl: Talosctl,
): Promise<EtcdState> {
  const controlPlanes = controlPlanesOf(nodes);
  const reading = controlPlanes.map(async (node): Promise<Member[]> => {
    const status = await statusOf(node, talosctl);
    const running = status && (await observe(() => talosctl.machineConfiguration(node, { timeoutSeconds: 10 })));
    return status && running?.isKnown && running.value ? [{ ...status, node, quotaBytes: quotaIn(running.value) }] : [];
  });
  const all = (await Promise.all(reading)).flat();
  const silent = controlPlanes.filter((node) => !all.some((member) => member.node === node));
  const [members, learners] = [all.filter(({ isLearner }) => !isLearner), all.filter(({ isLearner }) => isLearner)];
  return { members, learners, silent, offline: controlPlanesOf(offline) };
}

/** Returns whether any reboot of a control plane node would cost etcd its quorum, even with the silent members back. */
export function needsAllMembers({ members, silent, offline }: EtcdState): boolean {
  const online = members.length + silent.length;
  const all = online + offline.length;
  return all > 1 && 2 * (online - 1) <= all;
}

/** Returns the quota in a machine configuration, in bytes. A negative value disables it. */
export function quotaIn(configuration: string): number {
  const text = String(settingAt(mainDocumentOf(configuration), quotaSetting));
  if (!/^-?[1-9]\d*$/.test(text)) return defaultQuota;
  return Number(text) < 0 ? Number.POSITIVE_INFINITY : Number(text);
}

/** Returns whether a database of this size accepts writes. The margin covers the rounding of `talosctl`. */
export function fits(bytes: number, quotaBytes: number): boolean {
  return bytes < 0.95 * quotaBytes;
}

export function leaderLast<M extends Member>(members: M[]): M[] {
  return members.toSorted((a, b) => Number(a.isLeader) - Number(b.isLeader));
}

/** Returns the IDs of the members that the alarm CORRUPT names. An entry is undefined if the alarm names no member. */
export function corruptIds(members: EtcdStatus[]): (string | undefined)[] {
  const alarms = members.flatMap((member) => member.alarms).filter(({ type }) => type === "CORRUPT");
  return [...new Set(alarms.map(({ member }) => member))];
}
