import type { ClusterFacts, Deployed, DeployedNode } from "../../facts/facts.ts";
import { keepsTimeServer } from "../../machines/config/time-servers.ts";

type NodeRecord = Pick<
  DeployedNode,
  "image" | "number" | "netbootMac" | "hostName" | "dnsDomain" | "allowsDefaultTime"
>;

/**
 * Returns facts about each node that no resource contains, for the outputs of the component. A node that was removed from
 * the stack file keeps its record until it has left the state.
 */
export function nodeRecords(
  { nodes, addresses, dnsDomain }: ClusterFacts,
  deployed?: Deployed,
): Record<string, NodeRecord> {
  const timeOf = (name: string) =>
    !deployed || keepsTimeServer(deployed.nodes.get(name)) ? {} : { allowsDefaultTime: true };
  const before = [...(deployed?.nodes ?? [])].map(([name, { image, number, hostName, dnsDomain }]) => [
    name,
    { image, number, ...(hostName ? { hostName } : {}), ...(dnsDomain ? { dnsDomain } : {}), ...timeOf(name) },
  ]);
  const { clusterId } = addresses;
  const planned = nodes.map(({ name, image, suffix, metal, macAddress, hostName }) => [
    name,
    {
      image,
      number: { clusterId, suffix },
      ...(metal?.netboot ? { netbootMac: macAddress } : {}),
      ...(hostName ? { hostName } : {}),
      ...(dnsDomain ? { dnsDomain } : {}),
      ...timeOf(name),
    },
  ]);
  return Object.fromEntries([...before, ...planned]);
}
