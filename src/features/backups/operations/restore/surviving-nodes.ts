/** Answers "what is left of this cluster?" before a recovery. Silence never counts as a loss. */

import { type Observation, observe } from "../../../../model/observation.ts";
import { etcdState } from "../../../../operations/clients/bootstrap-state.ts";
import type { RunningCluster } from "../../../../operations/clients/cluster-description.ts";
import { controlPlanesOf, type GateNode } from "../../../../operations/clients/cluster-nodes.ts";
import { LiveCluster, type Tools } from "../../../../operations/clients/live-cluster.ts";
import { readAlarm } from "../../../../operations/etcd/alarms.ts";
import { ownershipOf } from "../../../../operations/guards/state-owner.ts";
import { describeMissing, findWaiting, unknownMachineProblem } from "../../../../operations/observed/find-machine.ts";
import { answerOf, isFaulty } from "../../../../operations/observed/liveness/talos-probe.ts";
import { gapIn, isHostOffline } from "../../../../proxmox/vms/vm-inventory.ts";
import {
  type IdentifiedVms,
  ownershipOf as ownershipOfVm,
  type VmClaim,
} from "../../../../proxmox/vms/vm-ownership.ts";
import { withQuorum } from "../take.ts";
import { readStorageFolders } from "../volume-folders.ts";
import { readWorkers } from "./stale-workers.ts";

export interface NodeRemains extends Pick<GateNode, "name" | "role"> {
  /**
   * `lost`: its VM does not exist, or its machine has no configuration. `idle`: it has a configuration, but no data of
   * etcd, pods or known volumes. `foreign`: it has the keys of another cluster.
   */
  state: "alive" | "idle" | "lost" | "foreign" | "unknown";
  /** Why it is unknown, as a clause that names the node. */
  reason?: string;
  /** Whether the VM of a lost node exists. @default false */
  hasVm?: true;
}

export interface Remains {
  hasQuorum: boolean;
  /** An alarm of etcd, with its repair. @default none */
  alarm?: string;
  nodes: NodeRemains[];
}

interface KnownVms {
  /** By the name of the node. */
  vms: ReadonlyMap<string, VmClaim>;
  inventory: () => Promise<Observation<IdentifiedVms>>;
  /** Hosts in the stack file. */
  hosts: string[];
}

type ObservedNodeState = Pick<NodeRemains, "state" | "reason" | "hasVm">;

export async function remainsOf(cluster: RunningCluster, known: KnownVms): Promise<Remains> {
  const tools = await new LiveCluster(cluster).connect();
  const asked = await Promise.all(
    cluster.nodes.map(async (node) => ({ node, found: await find(node, cluster, known, tools) })),
  );
  const answering = asked.flatMap(({ node, found }) => (found.state === "alive" ? node : []));
  const hasQuorum = (await withQuorum(controlPlanesOf(answering), tools.talosctl)).length > 0;
  const nodes = asked.map(async ({ node, found }): Promise<NodeRemains> => {
    const isEmpty = !hasQuorum && found.state === "alive" && (await isIdle(node, tools));
    return { name: node.name, role: node.role, ...(isEmpty ? { state: "idle" } : found) };
  });
  const alarm = hasQuorum && (await readAlarm(cluster, tools.talosctl));
  return { hasQuorum, nodes: await Promise.all(nodes), ...(alarm ? { alarm: alarm.message } : {}) };
}

async function find(
  node: GateNode,
  cluster: RunningCluster,
  known: KnownVms,
  tools: Tools,
): Promise<ObservedNodeState> {
  const answer = await answerOf(node, tools.talosctl);
  if (answer.kind === "running") return { state: answer.status.stage === "installing" ? "idle" : "alive" };
  if (isFaulty(answer)) {
    const isForeign = (await ownershipOf(cluster, [node])).get(node.name) === "foreign";
    return isForeign ? { state: "foreign" } : unknown(`${node.name} answers with an error (${answer.reason})`);
  }
  const vm = known.vms.get(node.name);
  if (vm) return answer.kind === "empty" ? { state: "lost", hasVm: true } : findVm(vm, known);
  const problem = await unknownMachineProblem(node, tools);
  if (problem) return unknown(problem);
  return answer.kind === "empty" || (await findWaiting(node, tools))
    ? { state: "lost" }
    : unknown(await describeMissing(node, tools));
}

/** Looks for the VM of a node that does not answer. */
export async function findVm(vm: VmClaim, { inventory, hosts }: KnownVms): Promise<ObservedNodeState> {
  const silent = (detail: string) => unknown(`${vm.name} does not answer, and ${detail}`);
  const listed = await inventory();
  if (!listed.isKnown) return silent(`Proxmox VE cannot be read: ${listed.reason}`);
  const ownership = ownershipOfVm(vm, listed.value);
  const guest = "guest" in ownership ? ownership.guest : undefined;
  const host = guest?.host ?? vm.host ?? "";
  const gap = gapIn(listed.value, host) ?? (isHostOffline(listed.value, host) && `host ${host} is offline`);
  if (gap) return silent(gap);
  if (guest && (ownership.kind === "restored" || ownership.kind === "copied"))
    return silent(`VM ${guest.vmId} on ${host} is a copy of its VM; \`up\` tells you how to adopt it`);
  if (guest) return silent(`its VM on ${host} is ${guest.status}`);
  const found = listed.value.hosts.map(({ name }) => name);
  const absent = hosts.filter((name) => !found.includes(name));
  if (!found.includes(host) && absent.length > 0) {
    return silent(
      `Proxmox VE has no host ${absent.join(", ")}, only ${found.join(", ")}; check the endpoint and proxmox.hosts`,
    );
  }
  // A standalone host that was removed has no endpoint.
  return ownership.kind === "unknown" && found.includes(host) ? silent(ownership.reason) : { state: "lost" };
}

async function isIdle(node: GateNode, { talosctl }: Tools): Promise<boolean> {
  if (node.role === "controlplane") return (await etcdState(talosctl, node)).state === "empty";
  const [[worker], folders] = await Promise.all([
    readWorkers([node], talosctl),
    observe(() => readStorageFolders(node, talosctl)),
  ]);
  return !worker?.hasPods && folders.isKnown && folders.value.length === 0;
}

function unknown(reason: string): ObservedNodeState {
  return { state: "unknown", reason };
}
