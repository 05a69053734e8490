import { nthSubnet, parseRange } from "../../model/ranges.ts";
import type { KubernetesObject, RunningNode } from "../talos/interface.ts";
import { timestamp } from "../world/clock.ts";
import type { World } from "../world/world.ts";
import type { ClusterApi } from "./api.ts";
import { applyTalosMetadata, roleTaints, type Taint, taintsFrom } from "./node-metadata.ts";

/** Time after a boot in which Talos removes its own cordon. */
const uncordonMs = 15_000;

const cordonTaint = "node.kubernetes.io/unschedulable";

/** Longhorn also has a kind with this name. */
export function isNode({ apiVersion, kind }: KubernetesObject): boolean {
  return apiVersion === "v1" && kind === "Node";
}

/**
 * Node objects of a cluster. A running kubelet registers its node. If the machine is deleted, the object stays with the
 * status unknown until it is deleted too.
 */
export function nodesOf(api: ClusterApi, running: RunningNode[], networkRuns: boolean): KubernetesObject[] {
  const { state } = api;
  for (const node of running) {
    if (state.objects[`Node.//${node.name}`]) continue;
    // A kubelet registers its node when it starts, and not again if the node is deleted.
    if (node.runningSinceMs <= (state.deletedNodes[node.name] ?? -1)) continue;
    delete state.deletedNodes[node.name];
    delete state.talosMetadata?.[node.name];
    const object = registered(node);
    api.apply({ ...object, spec: { ...object.spec, podCIDRs: freePodRanges(api, running) } });
    api.world.record("node.register", node.name);
  }
  const byName = new Map(running.map((node) => [node.name, node]));
  return api.all("nodes").map((stored) => {
    const node = byName.get(stored.metadata.name);
    if (node) applyTalosMetadata(api, stored, node);
    const shown = node ? { ...stored, status: statusOf(node) } : stored;
    // A kubelet restores its addresses, which stay when it stops.
    if (node) stored.status = { ...stored.status, addresses: shown.status.addresses };
    const cordonedMs = state.cordonedByTalos?.[stored.metadata.name];
    const isBack =
      node && node.runningSinceMs > (cordonedMs ?? 0) && api.world.clock.nowMs >= node.runningSinceMs + uncordonMs;
    if (isBack) delete state.cordonedByTalos?.[stored.metadata.name];
    const byTalos = cordonedMs !== undefined && !isBack;
    const annotations = { ...shown.metadata.annotations, "talos.dev/cordoned": "true" };
    const unschedulable = byTalos || state.unschedulable.includes(stored.metadata.name);
    const taints = (stored.spec?.taints ?? []).filter(({ key }: Taint) => key !== cordonTaint);
    return {
      ...shown,
      ...(byTalos ? { metadata: { ...shown.metadata, annotations } } : {}),
      spec: {
        ...(stored.spec?.podCIDRs?.length ? { podCIDRs: stored.spec.podCIDRs } : {}),
        ...(unschedulable ? { unschedulable: true } : {}),
        taints: unschedulable ? [...taints, { key: cordonTaint, effect: "NoSchedule" }] : taints,
      },
      status: { ...shown.status, conditions: [readyCondition(api.world, node, networkRuns)] },
    };
  });
}

/**
 * Returns a part of each pod range, with the default size. A node keeps them, and gets no others.
 * Source: github.com/kubernetes/kubernetes, pkg/controller/nodeipam/ipam/range_allocator.go (`AllocateOrOccupyCIDR`).
 */
function freePodRanges(api: ClusterApi, running: RunningNode[]): string[] {
  const taken = new Set(api.all("nodes").flatMap(({ spec }) => spec?.podCIDRs ?? []));
  const { podSubnets = [] } = running.find(({ role }) => role === "controlplane") ?? {};
  return podSubnets.map(parseRange).flatMap((range) => {
    for (let index = 0; ; index++) {
      const part = nthSubnet(range, range.family === "ipv4" ? 24 : 64, index);
      if (!taken.has(part)) return part ?? [];
    }
  });
}

/** A kubelet only sets its taints and the labels of its flags when it registers its node. */
function registered(node: RunningNode): KubernetesObject {
  const labels = { "kubernetes.io/arch": "amd64", "kubernetes.io/hostname": node.name, "kubernetes.io/os": "linux" };
  return {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: node.name, labels: { ...labels, ...node.kubeletLabels } },
    spec: { taints: taintsFrom({ ...roleTaints(node), ...node.taints }) },
    status: statusOf(node),
  };
}

export function bootIdOf(runningSinceMs: number): string {
  return `boot-${runningSinceMs}`;
}

function statusOf(node: RunningNode): KubernetesObject["status"] {
  return {
    addresses: [
      ...node.addresses.map((address) => ({ type: "InternalIP", address })),
      { type: "Hostname", address: node.name },
    ],
    ...(node.hardware ? { capacity: capacityOf(node.hardware) } : {}),
    nodeInfo: {
      bootID: bootIdOf(node.runningSinceMs),
      kubeletVersion: node.kubeletVersion,
      osImage: node.talosVersion && `Talos (${node.talosVersion})`,
      operatingSystem: "linux",
      architecture: "amd64",
    },
  };
}

/** Returns the capacity of a machine. Linux keeps some of its memory for itself. */
function capacityOf({ cores, memoryMiB }: NonNullable<RunningNode["hardware"]>) {
  return { cpu: String(cores), memory: `${Math.floor(memoryMiB * 0.96) * 1024}Ki` };
}

function readyCondition(world: World, node: RunningNode | undefined, networkRuns: boolean) {
  const [status, reason, message] =
    !node || node.isSilent
      ? ["Unknown", "NodeStatusUnknown", "Kubelet stopped posting node status."]
      : networkRuns
        ? ["True", "KubeletReady", "kubelet is posting ready status"]
        : [
            "False",
            "KubeletNotReady",
            "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady message:Network plugin returns error: cni plugin not initialized",
          ];
  return { type: "Ready", status, reason, message, lastHeartbeatTime: timestamp(world.clock.nowMs) };
}
