/**
 * Reads a cluster and its nodes from the Pulumi state of its stack. The resources decide which nodes exist, because the
 * outputs of a stack only change with a successful `up`. Pure functions.
 */
import type { Deployed, DeployedNode, NodePlan } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import type { StoredResource } from "../../model/stored-resources.ts";
import { isOfCluster } from "../../model/urn.ts";

export interface StoredNode extends DeployedNode {
  name: string;
  /** The address of its Talos API is first. Empty if only the stack file has them yet. */
  addresses: string[];
  /** Whether no `up` has succeeded since it was created. */
  isUnfinished: boolean;
  /** Size of its VM. `cores` counts those of all sockets. @default it has no VM */
  size?: { cores: number; sockets: number; memoryMiB: number };
}

export interface StoredCluster {
  /** Its VMs have this name as a tag. */
  name: string;
  /** @default unknown */
  id?: number;
  /** Versions of the last successful `up`, or of the last attempt if none has succeeded. @default unknown */
  release?: Deployed["release"];
  /** In the order of the stack file; unfinished ones are last. */
  nodes: StoredNode[];
  hasDownstream: boolean;
  /** Whether an `up` has succeeded and stored the cluster's outputs. */
  hasOutputs: boolean;
}

/** Returns the cluster that a state describes; undefined if it has none. */
export function storedCluster(deployed: Deployed): StoredCluster | undefined {
  const [name] = deployed.clusterNames;
  if (name === undefined) return undefined;
  // If the program creates several clusters, only keep the nodes in the stack's outputs, which describe its own
  // cluster.
  const nodes = storedNodes(deployed).filter(({ isUnfinished }) => !isUnfinished || deployed.clusterNames.length === 1);
  const [first] = nodes;
  const started = deployed.resources.outputsOf(types.talosCluster)?.release as Deployed["release"];
  return {
    name,
    id: first?.number?.clusterId ?? (first?.vmId === undefined ? undefined : Math.floor(first.vmId / 1000)),
    release: deployed.release ?? started,
    nodes,
    hasDownstream: deployed.resources.has(types.downstreamClusters),
    hasOutputs: ["nodes", "release", "endpoint"].every((key) => deployed.outputs?.()[key] !== undefined),
  };
}

/** Returns the nodes that have a VM or a configuration. A role is unknown if only an unreadable secret contains it. */
export function storedNodes(deployed: Deployed): StoredNode[] {
  const own = (type: string) => deployed.resources.ofType(type).filter(isOfCluster);
  const byName = (type: string) => new Map(own(type).map((each) => [each.name, each]));
  const [vms, configurations] = [byName(types.vm), byName(types.configurationApply)];
  const listed = [...((deployed.outputs?.().nodes ?? []) as Partial<NodePlan>[])];
  const positions = new Map(listed.map(({ name }, index) => [name, index]));
  const positionOf = (name: string) => positions.get(name) ?? listed.length;
  const nodes = [...deployed.nodes].map(([name, node]): StoredNode => {
    const { address, bootAddresses = [] } = node;
    const lists = [listed[positionOf(name)]?.addresses ?? bootAddresses, bootAddresses];
    const all = lists.find((each) => address === undefined || each.includes(address)) ?? [];
    return {
      ...node,
      name,
      role: node.role ?? configuredRole(configurations.get(name)) ?? taggedRole(vms.get(name)),
      addresses: [...new Set([address ?? [], all].flat())],
      isUnfinished: node.role === undefined,
      size: sizeOf(vms.get(name)),
    };
  });
  return nodes.sort((a, b) => positionOf(a.name) - positionOf(b.name) || a.name.localeCompare(b.name));
}

function configuredRole(configuration: StoredResource | undefined): StoredNode["role"] {
  const { machineConfigurationInputWo, machineConfigurationInput } = configuration?.inputs ?? {};
  const text = String(machineConfigurationInputWo ?? machineConfigurationInput);
  return /^ +type: (controlplane|worker)$/m.exec(text)?.[1] as StoredNode["role"];
}

function taggedRole(vm: StoredResource | undefined): StoredNode["role"] {
  const tags = vm?.outputs.tags;
  return (["controlplane", "worker"] as const).find((role) => Array.isArray(tags) && tags.includes(role));
}

function sizeOf(vm: StoredResource | undefined): StoredNode["size"] {
  const { cpu, memory } = (vm?.outputs ?? {}) as Record<string, Record<string, number> | undefined>;
  if (!cpu?.cores || !memory?.dedicated) return undefined;
  const sockets = cpu.sockets || 1;
  return { cores: cpu.cores * sockets, sockets, memoryMiB: memory.dedicated };
}
