/** Derives `network` of a stack file from running nodes, and leaves out the settings that have their default. */
import type { ProxmoxServer } from "../../../config/host-groups.ts";
import { familyOf, nthAddress, parseRange } from "../../../model/ranges.ts";
import type { NetworkStatus, NodeLink } from "../../../operations/observed/node-link.ts";
import { type Plain, settingAt } from "../../../talos/config/patches/stack-patches.ts";
import { hasOtherLinkSettings, vipOf } from "../operations/link-settings.ts";
import { describeBridge } from "./describe-bridge.ts";
import { type FoundNode, podAndServiceSubnets, vmDeviceOf } from "./found-nodes.ts";

const defaultMtu = 1500;

/** Value of `network`. */
export interface Network extends Plain {
  mtu?: number;
  nodeSubnets: string[];
  gateways: string[];
  otherSubnets?: Subnet[];
  podSubnets: string[];
  serviceSubnets: string[];
}

interface Subnet {
  cidr: string;
  gateway: string;
}

/** The first node is a control plane. Its link defines the network of the cluster. */
type Nodes = [FoundNode, ...FoundNode[]];

/** @throws Error if the VMs use different bridges or VLANs */
export function describeNetwork(nodes: Nodes, proxmox: ProxmoxServer): { network: Network; warnings: string[] } {
  const [{ link, main }] = nodes;
  const families = link.addresses.map(({ address }) => familyOf(address));
  const { subnets, warnings } = subnetsOf(nodes);
  // The list begins with the subnets of the first node: one for each family.
  const mainSubnets = subnets.slice(0, families.length);
  const otherSubnets = subnets.slice(families.length);
  const network = {
    mode: "external",
    ...(families.length > 1 && { primaryFamily: families[0] }),
    ...describeBridge(nodes, proxmox),
    ...(link.mtu !== defaultMtu && { mtu: link.mtu }),
    nodeSubnets: mainSubnets.map(({ cidr }) => cidr),
    gateways: mainSubnets.map(({ gateway }) => gateway),
    ...(otherSubnets.length > 0 && { otherSubnets }),
    ...describeEndpoint(nodes),
    ...podAndServiceSubnets(main),
  };
  return { network, warnings };
}

/** Returns whether the links of a node must stay in its patches, because Orrery would configure them differently. */
export function needsOwnLinks(node: FoundNode, network: Network): boolean {
  const { link } = node;
  const gateways = [...network.gateways, ...(network.otherSubnets ?? []).map(({ gateway }) => gateway)];
  const hasOtherGateway = link.addresses.some(({ gateway = "" }) => !gateways.includes(gateway));
  const hasOtherMtu = link.mtu !== (network.mtu ?? defaultMtu);
  return (
    !link.isSimple ||
    hasOtherMtu ||
    hasOtherGateway ||
    hasUnusualVmLink(node) ||
    hasOtherLinkSettings(node.documents, link, hasSparePorts(node.network, link))
  );
}

/** In a VM, Orrery puts the addresses directly on `net0`, without a bond or a VLAN inside the guest. */
function hasUnusualVmLink(node: FoundNode): boolean {
  if (!node.vm) return false;
  const { bond, vlanId } = node.link.settings;
  return vmDeviceOf(node) !== node.vm.networks.net0 || Boolean(bond ?? vlanId);
}

/** Returns the subnets in the order of the nodes. A stack file needs a gateway for each, so a missing one is guessed. */
function subnetsOf(nodes: Nodes): { subnets: Subnet[]; warnings: string[] } {
  const addresses = nodes.flatMap(({ link }) => link.addresses);
  const subnets: Subnet[] = [];
  const warnings: string[] = [];
  for (const [cidr, members] of Map.groupBy(addresses, ({ subnet }) => subnet)) {
    let gateway = members.find((member) => member.gateway)?.gateway;
    if (!gateway) {
      gateway = firstFreeAddress(cidr, new Set(members.map(({ address }) => address)));
      warnings.push(
        `no node has a gateway in ${cidr}, so the stack file names ${gateway}; correct it before you add a node without ownLinks`,
      );
    }
    subnets.push({ cidr, gateway });
  }
  return { subnets, warnings };
}

function firstFreeAddress(cidr: string, taken: ReadonlySet<string>): string {
  const range = parseRange(cidr);
  let position = 1;
  while (taken.has(nthAddress(range, position))) position++;
  return nthAddress(range, position);
}

/**
 * The endpoint must not change, because it is also the issuer of the tokens of all service accounts. So the stack file
 * names it, unless Orrery derives the same one from the VIP or from the address of the only control plane.
 */
function describeEndpoint(nodes: Nodes): { vip?: string; endpoint?: string } {
  const [first] = nodes;
  const controlPlanes = nodes.filter(({ role }) => role === "controlplane");
  const [vip] = controlPlanes.flatMap(({ documents, link }) => vipOf(documents, link) ?? []);
  const endpoint = String(settingAt(first.main, "cluster.controlPlane.endpoint"));
  const defaultHost = vip ?? (controlPlanes.length === 1 ? first.link.addresses[0]?.address : undefined);
  return defaultHost && endpoint === apiUrl(defaultHost) ? { vip } : { vip, endpoint };
}

function apiUrl(address: string): string {
  return address.includes(":") ? `https://[${address}]:6443` : `https://${address}:6443`;
}

/** Returns whether a node has a port that is neither its link nor a part of it. */
function hasSparePorts({ links }: NetworkStatus, { names }: NodeLink): boolean {
  return links.some(
    ({ id, type = "ether", kind, masterIndex }) =>
      type === "ether" && kind === "" && !masterIndex && !names.includes(id),
  );
}
