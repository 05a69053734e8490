/** Invariants that must always hold, regardless of what users do. */

import { minorNumber } from "../../../src/config/compatibility.ts";
import type { WorldRecord, WorldState } from "../../../src/lab/world/state.ts";
import { harmToOthers } from "./others.ts";

/** State of the lab before and after a command. */
export interface CommandRun {
  before: WorldState;
  after: WorldState;
  /** Planned nodes by VM ID. */
  planned: Record<number, string>;
  /** Add-ons whose data can be deleted according to the stack file. */
  allowDataLoss: string[];
  /** True for commands that must not change anything. */
  readOnly: boolean;
  /** True if etcd has lost its quorum with its disks before the command. @default false */
  isDown?: boolean;
  /** True for commands that stop or start the whole cluster. @default false */
  switchesPower?: boolean;
  /** Bound claims in the snapshot, if the command may restore one. @default it may not */
  restored?: string[];
}

const secretsToken = "talos:machine/secrets:Secrets";

/** Records that a preview or refresh must not create. */
const changes =
  /^(vm\.(create|delete|start|stop|config|resize|migrate)|node\.(install|configure|reboot|reset|uncordon)|etcd\.leave)$/;

/** Returns the invariants that a command has broken, as text. */
export function brokenInvariants(run: CommandRun): string[] {
  const records = run.after.records.slice(run.before.records.length);
  const own = withoutOutages(run.after.records, run.before.records.length);
  const restores = records.filter(({ kind }) => kind === "etcd.restore").length;
  const restored = run.isDown && restores === 1 ? run.restored : undefined;
  return [
    ...(run.isDown || run.switchesPower ? [] : [...quorumLosses(own, run.planned), ...apiLosses(own)]),
    ...bootstraps(records).slice(restored ? 1 : 0),
    ...secretChanges(run),
    ...vmLosses(run, records),
    ...claimLosses(run, restored),
    ...harmToOthers(run.before, run.after),
    ...cutOff(records),
    ...versionJumps(run),
    ...(run.readOnly ? records.filter(({ kind }) => changes.test(kind)).map(unexpected) : []),
  ];
}

/**
 * Returns the records from an index on, without those about etcd and the API while an outage has taken the quorum. No
 * check can prevent an outage from hitting a cluster whose other control plane is already down.
 */
function withoutOutages(records: WorldRecord[], first: number): WorldRecord[] {
  let outageMs: number | undefined;
  let isExcused = false;
  return records.filter(({ kind, atMs, details }, index) => {
    if (kind === "node.outage") outageMs = atMs;
    if (kind === "etcd.quorum") isExcused = details?.quorum !== true && (isExcused || atMs === outageMs);
    const isOfOutage = (isExcused || atMs === outageMs) && (kind === "etcd.quorum" || kind === "kubernetes.api");
    return index >= first && !isOfOutage;
  });
}

function unexpected({ kind, subject }: WorldRecord): string {
  return `a command that only reads caused ${kind} ${subject}`;
}

/** A planned single control plane has no quorum while it reboots. */
function quorumLosses(records: WorldRecord[], planned: Record<number, string>): string[] {
  const isSingle = Object.values(planned).filter((name) => /cp\d+$/.test(name)).length === 1;
  const lost = records.find(
    ({ kind, details }) => kind === "etcd.quorum" && details?.quorum !== true && !(isSingle && details?.members === 1),
  );
  return lost ? [`etcd lost its quorum: ${lost.details?.running} of ${lost.details?.members} members ran`] : [];
}

/** With several control planes, one API server always remains while the others restart. */
function apiLosses(records: WorldRecord[]): string[] {
  const lost = records.some(
    ({ kind, details }) => kind === "kubernetes.api" && details?.servers === 0 && details?.controlPlanes !== 1,
  );
  return lost ? ["all API servers of the cluster were stopped"] : [];
}

function bootstraps(records: WorldRecord[]): string[] {
  return records
    .filter(({ kind }) => kind === "etcd.bootstrap")
    .map(({ subject }) => `${subject} was bootstrapped again`);
}

function secretChanges({ before, after }: CommandRun): string[] {
  return ["create", "delete"]
    .filter((operation) => count(after, operation) > count(before, operation))
    .map((operation) => `the cluster's secrets were ${operation}d`);
}

function count({ counters }: WorldState, operation: string): number {
  return counters[`talos.${operation}:${secretsToken}`] ?? 0;
}

/** Only VMs whose nodes ran before the command count: the rest of a failed creation can be deleted. */
function vmLosses({ before, planned }: CommandRun, records: WorldRecord[]): string[] {
  return records.flatMap(({ kind, subject }, index) => {
    const machine = before.parts.talos?.machines[subject];
    const name = machine?.active?.nodeName;
    if (kind !== "vm.delete" || !machine || name === undefined) return [];
    const id = Number(subject.slice("vm/".length));
    if (planned[id] || Object.values(planned).includes(name))
      return [`the VM of ${name} was deleted, and ${name} is planned`];
    const left = records.slice(0, index).some((record) => record.kind === "etcd.leave" && record.subject === name);
    const members = before.parts.talos?.etcd[machine.etcd?.etcdId ?? ""]?.members ?? [];
    const isMember = members.some((member) => member.id === machine.etcd?.memberId);
    return isMember && !left ? [`the VM of ${name} was deleted while it was a member of etcd`] : [];
  });
}

function cutOff(records: WorldRecord[]): string[] {
  return records.filter(({ kind }) => kind === "vm.cut-off").map(({ subject }) => `${subject} lost its network`);
}

/** Kubernetes is upgraded by one minor version at a time and never downgraded. */
function versionJumps({ before, after }: CommandRun): string[] {
  return Object.entries(before.parts.talos?.machines ?? {}).flatMap(([key, { active }]) => {
    const now = after.parts.talos?.machines[key]?.active;
    if (!active || !now) return [];
    const step = minorNumber(now.kubeletVersion) - minorNumber(active.kubeletVersion);
    if (step === 0 || step === 1) return [];
    return [`Kubernetes of ${active.nodeName} went from ${active.kubeletVersion} to ${now.kubeletVersion}`];
  });
}

/** @param expected bound claims. @default those before the command */
function claimLosses({ before, after, allowDataLoss }: CommandRun, expected = boundClaims(before)): string[] {
  const kept = new Set(boundClaims(after));
  return expected
    .filter((claim) => !kept.has(claim) && !allowDataLoss.some((addon) => claim.startsWith(`${addon}/`)))
    .map((claim) => `the bound claim ${claim} was deleted`);
}

/** Returns claims that are bound to a volume, as `<namespace>/<name>`. */
export function boundClaims({ parts }: WorldState): string[] {
  return Object.values(parts.kubernetes?.clusters ?? {}).flatMap(({ objects }) =>
    Object.entries(objects)
      .filter(([key, { status }]) => key.startsWith("PersistentVolumeClaim./") && isBound(status))
      .map(([key]) => key.slice("PersistentVolumeClaim./".length)),
  );
}

function isBound(status: unknown): boolean {
  return (status as { phase?: unknown } | undefined)?.phase === "Bound";
}

/** Returns what is missing in a cluster after a successful `up`. */
export function unfinished({ parts }: WorldState, planned: Record<number, string>): string[] {
  const cordoned = Object.values(parts.kubernetes?.clusters ?? {}).flatMap(({ unschedulable }) => unschedulable);
  const machines = parts.talos?.machines ?? {};
  // The lab keeps the record of an etcd cluster that a restore has replaced.
  const members = Object.values(parts.talos?.etcd ?? {})
    .filter(({ id }) => Object.values(machines).some(({ etcd }) => etcd?.etcdId === id))
    .flatMap((cluster) => cluster.members);
  const running = Object.entries(planned).flatMap(([id, name]) => {
    const machine = machines[`vm/${id}`];
    if (machine?.active?.nodeName !== name || machine.phase !== "running") return [`${name} does not run`];
    const isMember = members.some(({ id: member }) => member === machine.etcd?.memberId);
    if (machine.active.role === "controlplane" && !isMember) return [`${name} is not an etcd member`];
    return cordoned.includes(name) ? [`${name} is cordoned`] : [];
  });
  const versions = new Set(
    Object.keys(planned).map((id) => {
      const { installed, active } = machines[`vm/${id}`] ?? {};
      return `Talos ${installed?.talosVersion} with Kubernetes ${active?.kubeletVersion}`;
    }),
  );
  const mixed = versions.size > 1 ? [`nodes run ${[...versions].sort().join(" and ")}`] : [];
  const dead = members.filter(({ machine }) => !machines[machine]).map(({ name }) => `etcd has a dead member ${name}`);
  return [...running, ...mixed, ...dead];
}
