/** Plans the link of a bare-metal machine that gets the node's addresses: a port, a bond, or a VLAN on either. */
import type { ClusterConfig, MetalNode } from "../../config/index.ts";
import { leavesOf } from "../../config/leaf-values.ts";
import { type Problem, problemIf } from "../../config/problems.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { otherSubnetsOf } from "../../model/addressing.ts";
import type { AddressPlan, MetalLink } from "../../model/facts.ts";
import { canonicalAddress, familyOf } from "../../model/ranges.ts";

/** Talos names a VLAN `<parent>.<ID>`, but shortens longer names with a hash. Source: `VLANLinkName` in Talos. */
const longestParent = 10;

/** Returns the link. `eth0.30` means VLAN 30 on `eth0`, unless a patch defines that link. */
export function planMetalLink(metal: MetalNode, config: ClusterConfig): MetalLink {
  const { bond, dhcp, interface: name = bond && "bond0" } = metal;
  const [, parent, tag] = (name && !isInPatches(name, metal, config) && name.match(/^(.+)\.(\d+)$/)) || [];
  const vlanId = tag ? Number(tag) : metal.vlanId;
  return {
    ...(name ? { interface: parent ?? name } : {}),
    ...(bond ? { bond } : {}),
    ...(name && !bond && isVirtual(parent ?? name, metal, config) ? { isVirtual: true } : {}),
    ...(vlanId === undefined ? {} : { vlanId }),
    ...(dhcp ? { dhcp } : {}),
  };
}

/** Returns whether a patch names the link, or defines VLANs in the older form, which does not name them. */
function isInPatches(name: string, metal: MetalNode, config: ClusterConfig): boolean {
  return leavesOf(patchesOf(metal, config)).some(
    ({ leaf, path }) =>
      (leaf === name && path.at(-1) === "name") || (path.at(-1) === "vlanId" && name.endsWith(`.${leaf}`)),
  );
}

/** Returns whether a patch defines the link on top of others. */
function isVirtual(name: string, metal: MetalNode, config: ClusterConfig): boolean {
  return patchesOf(metal, config).some((patch) => {
    if (/^(Bond|Bridge|VLAN)Config$/.test(String(patch.kind))) return patch.name === name;
    const links = valueAt(patch, ["machine", "network", "interfaces"]);
    return Array.isArray(links) && links.some((link) => link?.interface === name && (link.bond || link.bridge));
  });
}

function patchesOf(metal: MetalNode, { machine, nodes }: ClusterConfig): Record<string, unknown>[] {
  const ofRole = metal.role === "worker" ? machine.workerPatches : machine.controlPlanePatches;
  return [metal.patches, nodes.patches, machine.patches, ofRole].flatMap((patches = []) => patches.flat());
}

/** Returns the name of the link that has the node's addresses; undefined if it is selected by its MAC address. */
export function linkName({ interface: name, vlanId }: MetalLink): string | undefined {
  return name === undefined || vlanId === undefined ? name : `${name}.${vlanId}`;
}

/** Returns the names of the link and of its VLAN, without a name that Talos shortens. */
export function knownLinkNames({ interface: name, vlanId }: MetalLink): string[] {
  if (name === undefined) return [];
  return vlanId === undefined || name.length > longestParent ? [name] : [name, `${name}.${vlanId}`];
}

/** @param path of the machine: `metal[0]` */
export function metalLinkProblems(
  metal: MetalNode,
  link: MetalLink,
  addresses: string[],
  plan: AddressPlan,
  path: string,
): Problem[] {
  const ipv4 = addresses.find((address) => familyOf(address) === "ipv4");
  const remote = otherSubnetsOf(plan, { addresses });
  const { maintenanceAddress: first } = metal;
  const { vlanId = 1, interface: name = "" } = link;
  const isLeased = link.dhcp && link.vlanId === undefined && first !== undefined && familyOf(first) === "ipv4";
  return [
    ...problemIf(vlanId < 1 || vlanId > 4094, {
      path: `${path}.interface`,
      value: metal.interface,
      message: "has an invalid VLAN ID",
      allowed: "1 to 4094",
    }),
    ...problemIf(metal.vlanId !== undefined && metal.interface?.includes("."), {
      path: `${path}.vlanId`,
      value: metal.vlanId,
      message: `is set together with the VLAN interface ${metal.interface}`,
      hint: "remove one of the two",
    }),
    ...problemIf(link.bond?.links.includes(name), {
      path: `${path}.interface`,
      value: name,
      message: "is a link of the bond",
      allowed: 'the name of the bond, such as "bond0"',
    }),
    ...problemIf(plan.bgp && link.vlanId !== undefined && name.length > longestParent, {
      path: `${path}.interface`,
      value: name,
      message: "is too long for BGP in a VLAN",
      allowed: `up to ${longestParent} characters`,
    }),
    ...problemIf(remote.length > 0 && remote.length < addresses.length, {
      path: `${path}.addresses`,
      value: metal.addresses,
      message: "has only one address in network.otherSubnets, but the link cannot also be in a node subnet",
      allowed: "an address of each family in network.otherSubnets",
    }),
    ...problemIf(link.dhcp && ipv4 === undefined, {
      path: `${path}.dhcp`,
      value: true,
      message: "needs an IPv4 node subnet",
      hint: "remove it",
    }),
    ...problemIf(isLeased && ipv4 !== undefined && canonicalAddress(first) !== ipv4, {
      path: `${path}.maintenanceAddress`,
      value: first,
      message: `differs from the address ${ipv4}, which the node must get from DHCP`,
      hint: `reserve ${ipv4} in the DHCP server, or set addresses to the reserved address`,
    }),
  ];
}
