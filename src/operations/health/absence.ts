/** Finds planned nodes that are outside their cluster although their machines run, and the remedy for each. */

import { type EffectKind, type Meaning, meaningOf } from "../../model/effects.ts";
import { shortName } from "../../model/node-names.ts";
import { observe } from "../../model/observation.ts";
import { refused } from "../../model/verdict.ts";
import { documentsOf } from "../../talos/config/configuration-diff.ts";
import { etcdPartition } from "../../talos/nodes/system-partitions.ts";
import { tryUntil, waitUntil } from "../../util/wait.ts";
import { controlPlanesOf, type GateNode, queryControlPlanes } from "../clients/cluster-nodes.ts";
import type { KubernetesNode } from "../clients/kubernetes-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { EtcdMember, Talosctl } from "../clients/talosctl.ts";
import { wipeCommand } from "../etcd/learners.ts";
import { findMachine } from "../observed/find-machine.ts";
import type { KeptSystem } from "../observed/kept-system.ts";
import { waitsForNetwork } from "./health.ts";

/** Timeouts of an `up`, in seconds. */
export interface Timeouts {
  /** For a machine to respond. A machine that is off is ignored. */
  answer: number;
  /** For a machine that this run has created to respond. */
  boot: number;
  /** For the kubelet of a running machine to register its node. */
  registration: number;
}

/** A preview does not wait. */
export const noWait: Timeouts = { answer: 0, boot: 0, registration: 0 };

/**
 * Remedy for an absent node. `up` can start its boot image (`boot`), apply its configuration (`configure`), `reboot`
 * it, drain and reboot it to `finish` an interrupted change, or `uncordon` it. The user must `restore` a cluster
 * without data, and wipe a node whose old etcd data keeps it from joining: in EPHEMERAL (`wipe`), or in etcd's own
 * partition (`wipe-etcd`).
 */
type Remedy = "boot" | "configure" | "reboot" | "finish" | "uncordon" | "restore" | "wipe" | "wipe-etcd";

export interface Absence {
  node: GateNode;
  remedy: Remedy;
  /** Why `up` refuses the remedy. @default the remedy is allowed */
  problem?: string;
  /** A clause about the disk that will have Talos. @default unknown */
  disk?: string;
  /**
   * The Talos that is already on the machine's disk, if the node joins with it and then reboots into the planned image.
   * @default none
   */
  kept?: KeptSystem;
}

/** Resources that this run has created, by node name. */
export interface Created {
  machines: ReadonlySet<string>;
  configurations: ReadonlySet<string>;
}

/** Members of a cluster according to one of its control planes and Kubernetes. */
export interface Membership {
  /** Control plane that listed the etcd members. */
  witness: GateNode;
  members: EtcdMember[];
  nodes: KubernetesNode[];
}

/** Reads the members of a cluster. @throws Error if etcd or Kubernetes is not available */
export function readMembership(nodes: GateNode[], { talosctl, kubernetes }: Tools): Promise<Membership> {
  return queryControlPlanes(controlPlanesOf(nodes), async (witness) => {
    const members = await talosctl.etcdMembers(witness);
    return { witness, members, nodes: await kubernetes.nodes() };
  });
}

/** Returns the planned nodes that might be outside the cluster, judging by its etcd members and Kubernetes nodes. */
export function possiblyAbsent(plan: GateNode[], { members, nodes }: Membership, created: Created): GateNode[] {
  return plan.filter(({ name, role, maintenanceAddress }) => {
    const seen = nodes.find((node) => node.name === name);
    const isMember = role === "worker" || members.some(({ hostname }) => hostname === shortName(name));
    const isReady = seen !== undefined && (seen.ready || waitsForNetwork(seen));
    // Include nodes whose machines may be gone, because Kubernetes reports such a node as ready for some time.
    const mayBeLost = lostMachine(name, created) || maintenanceAddress !== undefined;
    return !isMember || !isReady || seen.cordonedByRun || mayBeLost;
  });
}

/** Returns whether a node has a new machine but the old machine's configuration. */
export function lostMachine(name: string, { machines, configurations }: Created): boolean {
  return machines.has(name) && !configurations.has(name);
}

/**
 * Determines the remedy for a possibly absent node from the state of its machine.
 * @returns undefined if it needs none, is about to join, or is not available
 */
export async function remedyFor(
  node: GateNode,
  membership: Membership,
  created: Created,
  tools: Tools,
  timeouts: Timeouts,
): Promise<Remedy | undefined> {
  const { talosctl } = tools;
  const isNew = created.configurations.has(node.name);
  // A preview (`noWait`) cannot ask the new machine, which does not exist yet, but it will need its configuration.
  if (lostMachine(node.name, created) && timeouts === noWait) return "configure";
  let stage = await stageOf(node, talosctl, isNew ? 0 : timeouts.answer);
  // If this run has created the machine, it might still be booting, so wait longer.
  if (stage === undefined && lostMachine(node.name, created)) stage = await stageOf(node, talosctl, timeouts.boot);
  // Maintenance mode needs no remedy if this run creates the node's configuration, which the machine has just received.
  if (stage === "maintenance") return isNew ? undefined : "configure";
  if (stage === undefined || stage === "installing") return undefined;
  const isMember = membership.members.some(({ hostname }) => hostname === shortName(node.name));
  if (node.role === "controlplane" && !isMember) return remedyOutsideEtcd(node, membership.witness, talosctl);
  if (stage !== "running") return undefined;
  const seen = membership.nodes.find(({ name }) => name === node.name);
  if (seen) return seen.cordonedByRun ? "uncordon" : undefined;
  return (await registers(node, tools, timeouts.registration)) ? undefined : "reboot";
}

/**
 * Returns the remedy for a control plane node that is not an etcd member. If it has left by itself, it needs a reboot,
 * because Talos only starts etcd at the next boot. If its member was removed through another node, it needs a wipe,
 * because etcd exits at every start with the old data.
 */
async function remedyOutsideEtcd(node: GateNode, witness: GateNode, talosctl: Talosctl): Promise<Remedy | undefined> {
  const state = await talosctl.etcdService(node);
  if (state === "Finished") return "reboot";
  if (state === "Preparing") return undefined;
  // The request fails early in a boot, while the folder is missing. Only data that was seen can justify a wipe.
  const hasData = await observe(() => talosctl.hasEtcdData(node));
  if (!hasData.isKnown || !hasData.value) return undefined;
  // Check the members again, because the node can have joined in the meantime. A new member only has an address.
  const members = await talosctl.etcdMembers(witness);
  if (members.some(({ hostname, address }) => hostname === shortName(node.name) || address === node.address))
    return undefined;
  return etcdPartition(documentsOf(await talosctl.machineConfiguration(node))) === "ETCD" ? "wipe-etcd" : "wipe";
}

/** Waits until a machine answers. Returns undefined if it does not. */
export async function stageOf(node: GateNode, talosctl: Talosctl, timeoutSeconds: number): Promise<string | undefined> {
  let stage: string | undefined;
  await waitUntil(async () => {
    stage = (await findMachine(node, { talosctl }))?.status.stage;
    return stage === undefined ? [`${node.name} does not answer`] : [];
  }, timeoutSeconds);
  return stage;
}

/** Waits until a kubelet registers its node, which only happens when it starts. */
async function registers({ name }: GateNode, { kubernetes }: Tools, timeoutSeconds: number): Promise<boolean> {
  const missing = await tryUntil(async () => {
    const nodes = await kubernetes.nodes();
    return nodes.some((node) => node.name === name) ? [] : [`Kubernetes has no node ${name}`];
  }, timeoutSeconds);
  return missing.length === 0;
}

/** Returns the nodes whose configuration an interrupted run has applied without the reboot that it needs. */
export function owingReboot(plan: GateNode[], seen: KubernetesNode[]): GateNode[] {
  return plan.filter(({ name }) => seen.some((node) => node.name === name && node.pending?.configuration));
}

const effectsOfRemedy: Record<Remedy, EffectKind[]> = {
  boot: ["reboot"],
  configure: [],
  reboot: ["reboot"],
  finish: ["drain", "reboot"],
  uncordon: [],
  restore: ["refusal"],
  wipe: ["refusal"],
  "wipe-etcd": ["refusal"],
};

/**
 * Classifies an absence for the preview's summary. A refusal is provisional, so that it does not keep `up` from
 * starting: `up` still repairs the other nodes, and creates the machines that a restore needs.
 */
export function meaningOfAbsence(absence: Absence, cluster: string): Meaning {
  const effects: EffectKind[] = absence.kept ? ["drain", "reboot"] : effectsOfRemedy[absence.remedy];
  const nodes = [absence.node.name];
  if (!absence.problem && !effects.includes("refusal")) return { effects, nodes };
  return { ...meaningOf(refused(describeAbsence(absence, cluster), { isProvisional: true })), nodes };
}

/** Describes the problem of a node, and what `up` does about it. */
export function describeAbsence({ node: { name, address }, remedy, problem, disk }: Absence, cluster: string): string {
  if (problem) return `\`up\` cannot install ${name}: ${problem}`;
  if (remedy === "boot")
    return `the VM of ${name} runs no system: \`up\` restarts it with the boot image, and installs Talos if its disk is empty`;
  if (remedy === "configure")
    return `${name} has no configuration: \`up\` applies it, and the node joins cluster ${cluster} again${disk ? `; ${disk}` : ""}`;
  if (remedy === "reboot") return `${name} has left cluster ${cluster}: \`up\` reboots it, and it joins again`;
  if (remedy === "wipe" || remedy === "wipe-etcd") {
    const volumes = ", and all volumes on its system disk, so back those up first";
    const [label, more] = remedy === "wipe" ? ["EPHEMERAL", volumes] : ["ETCD", ""];
    return (
      `${name} is not an etcd member in cluster ${cluster}, and cannot join with its old data: ` +
      `\`${wipeCommand({ address }, label)}\` deletes it${more}; ` +
      "then run `up` again"
    );
  }
  if (remedy === "finish") return `${name} has a configuration that needs a reboot: \`up\` drains and reboots it`;
  if (remedy === "restore") return `${name} has lost its etcd data: \`up\` explains how to restore a snapshot`;
  return `${name} was left cordoned by an interrupted run: \`up\` uncordons it`;
}
