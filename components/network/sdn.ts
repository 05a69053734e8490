/** Plans the VNet and the subnets of a cluster in the shared zone of Proxmox VE's software-defined network (SDN). */

import type { AddressPlan, Family } from "../../src/model/facts.ts";
import { familyOf, nthAddress, parseRange } from "../../src/model/ranges.ts";
import { sha256 } from "../../src/util/checksums.ts";

/** The gateway in a public /64 has the address `<prefix>::fffe`, as in the node subnets. */
const gatewayNumber = 0xfffe;

/**
 * Returns a subnet with public addresses. Nodes send external traffic from these addresses without NAT, so the Proxmox
 * hosts or the VLAN's router need a route back to the subnet.
 */
export function globalSubnet(cidr: string, index: number) {
  const gateway = nthAddress(parseRange(cidr), gatewayNumber);
  return { family: `global-${index + 1}`, cidr, gateway, snat: false };
}

export function hasSnat(snat: boolean | Family, cidr: string): boolean {
  return snat === true || snat === familyOf(cidr);
}

export function planSdn(plan: AddressPlan, zone: string) {
  if (!plan.sdn) return undefined;
  const snat = plan.sdn.snat ?? false;
  const vnet = { resourceId: plan.sdn.vnet, zone, tag: plan.sdn.vni, alias: plan.clusterName };
  // `family` distinguishes the subnets in resource names.
  const own = plan.nodeSubnets.map(({ family, cidr, gateway }) => ({
    family,
    cidr,
    gateway,
    snat: hasSnat(snat, cidr),
  }));
  const subnets = [...own, ...plan.globalSubnets.map(globalSubnet)];
  // SDN changes only take effect when they are applied again, so the hash changes with any of the inputs.
  const hash = sha256(JSON.stringify({ vnet, subnets })).slice(0, 16);
  return { vnet, subnets, hash };
}
