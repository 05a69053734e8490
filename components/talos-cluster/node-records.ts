import type { ClusterFacts, Deployed, DeployedNode, NodePlan } from "../../src/model/facts.ts";
import { splitOffline } from "../../src/model/offline.ts";
import { keepsTimeServer } from "../../src/talos/config/time-servers.ts";
import { mustGrowVolumes } from "../../src/talos/config/volume-growth.compat.ts";
import type { AppliedConfiguration } from "./applied-configuration.ts";

type NodeRecord = Pick<
  DeployedNode,
  | "image"
  | "number"
  | "netbootMac"
  | "maintenanceAddress"
  | "hostName"
  | "dnsDomain"
  | "allowsDefaultTime"
  | "growsVolumes"
  | "encryptedPartitions"
  | "publicValues"
  | "nextAddress"
  | "isOffline"
>;

/**
 * Returns facts about each node that no resource contains, to be stored as the node's record in the outputs of
 * `TalosCluster`. A node that was removed from the stack file keeps its record until its resources have left the state.
 * The record of an offline node stays unchanged.
 */
export function nodeRecords(
  { nodes: all, addresses, dnsDomain }: ClusterFacts,
  deployed: Deployed,
  publicValuesOf?: (node: NodePlan) => string | undefined,
  forms?: ReadonlyMap<string, AppliedConfiguration["record"]>,
  encryptedOf?: (node: NodePlan) => string[],
): Record<string, NodeRecord> {
  const timeOf = (name: string) => (keepsTimeServer(deployed.nodes.get(name)) ? {} : { allowsDefaultTime: true });
  const before = [...deployed.nodes].map(([name, { image, number, hostName, dnsDomain, patchForm, ...node }]) => [
    name,
    {
      image,
      number,
      ...(node.maintenanceAddress ? { maintenanceAddress: node.maintenanceAddress } : {}),
      ...(hostName ? { hostName } : {}),
      ...(dnsDomain ? { dnsDomain } : {}),
      ...(patchForm ? { patchForm } : {}),
      ...(node.encryptedPartitions ? { encryptedPartitions: node.encryptedPartitions } : {}),
      ...timeOf(name),
    },
  ]);
  const { nodes, offline = [] } = splitOffline(all);
  const kept = offline.map(({ name }) => {
    const { publicValues, netbootMac, nextAddress, growsVolumes } = deployed.nodes.get(name) ?? {};
    return [
      name,
      {
        ...Object.fromEntries(before)[name],
        publicValues,
        netbootMac,
        nextAddress,
        ...(growsVolumes && { growsVolumes }),
        isOffline: true,
      },
    ];
  });
  const { clusterId } = addresses;
  const values = nodes.map((node) => publicValuesOf?.(node));
  const growing = nodes.map((node) => mustGrowVolumes(node, deployed.nodes.get(node.name)));
  // Keep the partitions that were recorded as encrypted. If a user's patch takes over a partition's `encryption`,
  // `encryptedOf` omits that partition, although it is still encrypted.
  const encrypted = nodes.map((node) => {
    const before = deployed.nodes.get(node.name)?.encryptedPartitions ?? [];
    return [...new Set([...before, ...(encryptedOf?.(node) ?? [])])];
  });
  const planned = nodes.map(({ name, image, suffix, metal, macAddress, hostName, addresses: [address] }, index) => [
    name,
    {
      ...(values[index] ? { publicValues: values[index] } : {}),
      ...(growing[index] ? { growsVolumes: true } : {}),
      ...(encrypted[index]?.length ? { encryptedPartitions: encrypted[index] } : {}),
      ...(forms?.has(name) ? { patchForm: forms.get(name) } : {}),
      image,
      number: { clusterId, suffix },
      ...((deployed.nodes.get(name)?.address ?? address) === address ? {} : { nextAddress: address }),
      ...(metal && metal.maintenanceAddress !== address ? { maintenanceAddress: metal.maintenanceAddress } : {}),
      ...(metal?.netboot ? { netbootMac: macAddress } : {}),
      ...(hostName ? { hostName } : {}),
      ...(dnsDomain ? { dnsDomain } : {}),
      ...timeOf(name),
    },
  ]);
  return Object.fromEntries([...before, ...kept, ...planned]);
}
