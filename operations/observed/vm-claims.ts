/** Lists the VMs that a stack expects in Proxmox VE, with what identifies them. Pure functions. */
import type { PlannedIdentity } from "../../machines/proxmox/vms/planned-identity.ts";
import { macAddress } from "../../model/addressing.ts";
import type { Deployed } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import { chainOf } from "../../model/urn.ts";

export interface VmClaim extends PlannedIdentity {
  name: string;
  vmId: number;
  host?: string;
}

/** @param planned MAC addresses in the stack file, by node */
export function storedClaims(deployed: Deployed, planned: ReadonlyMap<string, string>): VmClaim[] {
  const nodes = [...deployed.nodes].flatMap(([name, { vmId, host, number }]): VmClaim | [] => {
    if (vmId === undefined) return [];
    const { clusterId, suffix } = number ?? { clusterId: Math.floor(vmId / 1000), suffix: vmId % 1000 };
    return { name, vmId, host, macAddresses: [planned.get(name) ?? [], macAddress(clusterId, suffix)].flat() };
  });
  const templates = (deployed.resources?.() ?? [])
    .filter(({ type, urn }) => type === types.vm && chainOf(urn).includes(types.downstreamClusters))
    .map(({ name, outputs: { vmId, nodeName } }) => ({
      ...{ name, vmId: Number(vmId), host: String(nodeName) },
      template: name.replace(/^.*-template-(?=v\d)/, ""),
    }));
  return [...nodes, ...templates];
}
