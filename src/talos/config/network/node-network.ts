/** Addresses, host name and nameservers of a node. */

import { talosHas } from "../../../config/talos-versions.ts";
import { additionalMacAddress, addressInRange, otherSubnetsOf, subnetOf } from "../../../model/addressing.ts";
import type { ClusterFacts, DeployedNode, NodePlan } from "../../../model/facts.ts";
import { familyOf } from "../../../model/ranges.ts";
import type { ConfigDocument, MachinePatch, NetworkInterface, PatchContext } from "../types.ts";

/**
 * Sets static addresses of both families on the node's link, and its loopbacks. The link is selected by MAC address,
 * because interface names differ between platforms.
 * @param before the node in the state of the stack. @default none
 */
export function interfacesPatch({ addresses }: ClusterFacts, node: NodePlan, before?: DeployedNode): MachinePatch {
  const { bootGateway } = before?.address !== undefined && !before.isEmptied ? before : {};
  const { dhcp = false, vlanId } = node.metal ?? {};
  const isStatic = (address: string) => !dhcp || familyOf(address) === "ipv6";
  const link: NetworkInterface = {
    addresses: [
      ...node.interfaceAddresses.filter(isStatic),
      // Global addresses are for access from outside; nodes reach each other in the node subnets.
      ...addresses.globalSubnets.map((cidr) => `${addressInRange(cidr, node.suffix)}/${cidr.split("/")[1]}`),
    ],
    routes: node.addresses
      .filter(isStatic)
      .map((address) => subnetOf(addresses, address))
      .map(({ family, gateway }) => ({
        network: family === "ipv6" ? "::/0" : "0.0.0.0/0",
        gateway,
        // A changed gateway gets a lower metric. Talos keeps the route from the VM's cloud-init drive, and cannot add a
        // second IPv4 route with the same metric, which is 1024 by default.
        ...(family === "ipv4" && bootGateway && bootGateway !== gateway ? { metric: 512 } : {}),
      })),
    mtu: addresses.mtu,
    dhcp,
  };
  // Talos assigns the virtual IP of a link to one of the control planes, once etcd has elected it.
  const hasVip = !addresses.hasNoVip && !node.addresses.includes(addresses.vip);
  if (node.role === "controlplane" && hasVip) link.vip = { ip: addresses.vip };
  const tagged = vlanId === undefined ? link : { mtu: addresses.mtu, dhcp: false, vlans: [{ vlanId, ...link }] };
  const own = node.settings.ownLinks ? [] : [{ ...linkOf(node), ...tagged }];
  const interfaces: NetworkInterface[] = [...own, ...additionalLinks(addresses.clusterId, node)];
  if (node.loopbacks.length > 0) {
    interfaces.push({
      interface: "lo",
      addresses: node.loopbacks.map((address) => `${address}/${address.includes(":") ? 128 : 32}`),
    });
  }
  const validSubnets = otherSubnetsOf(addresses, node).map(({ cidr }) => cidr);
  // Talos appends `validSubnets` to the node subnets, which another patch sets for all nodes.
  return {
    machine: { network: { interfaces }, ...(validSubnets.length > 0 ? { kubelet: { nodeIP: { validSubnets } } } : {}) },
  };
}

/**
 * Configures a VM's additional NICs, even those without addresses, because Talos would otherwise use DHCP on them,
 * which adds another default route.
 */
function additionalLinks(clusterId: number, { suffix, settings }: NodePlan): NetworkInterface[] {
  return (settings.networkDevices ?? []).map(({ subnets, mtu }, index) => ({
    deviceSelector: { hardwareAddr: additionalMacAddress(clusterId, suffix, index + 1), physical: true },
    addresses: subnets.map((cidr) => `${addressInRange(cidr, suffix)}/${cidr.split("/")[1]}`),
    mtu,
    dhcp: false,
  }));
}

/**
 * Returns the name or selector of the node's link. Talos configures all links that a selector matches, so VLANs and
 * bridges with the same MAC address are excluded.
 */
function linkOf({ macAddress, metal }: NodePlan): Pick<NetworkInterface, "interface" | "deviceSelector" | "bond"> {
  if (metal?.bond) {
    const { mode, links } = metal.bond;
    // A port gets the MAC address of its bond, but keeps its permanent one.
    const ports = links[0]?.includes(":")
      ? { deviceSelectors: links.map((permanentAddr) => ({ permanentAddr })) }
      : { interfaces: links };
    // Without monitoring, Linux does not notice that a port is down.
    return { interface: metal.interface, bond: { mode, miimon: 100, ...ports } };
  }
  // A bond, a bridge or a VLAN that a patch defines has the MAC address of its port.
  if (metal?.isVirtual || metal?.interface?.includes(".")) return { interface: metal.interface };
  if (macAddress) return { deviceSelector: { hardwareAddr: macAddress, physical: true } };
  return metal?.interface ? { interface: metal.interface } : { deviceSelector: { physical: true } };
}

export function hostnamePatch(
  { release, configurationVersion = release.talos }: ClusterFacts,
  node: NodePlan,
): MachinePatch | ConfigDocument {
  const hostname = node.hostName ?? node.name;
  if (!talosHas(configurationVersion, "hostnameDocument")) return { machine: { network: { hostname } } };
  // The generated document contains `auto: stable`, which conflicts with a name.
  return { apiVersion: "v1alpha1", kind: "HostnameConfig", auto: "off", hostname };
}

/**
 * Returns nameservers and search domains: those of the cluster, or of the shared stack file. Shared nameservers of an
 * address family that the nodes lack are left out, because queries to them would time out.
 */
export function resolverOf({ facts, config, shared, isFirstForm }: PatchContext) {
  const searchDomains = config.machine.searchDomains ?? shared.dns.searchDomains;
  const families = facts.addresses.nodeSubnets.map(({ family }) => family);
  const reachable = shared.dns.servers.filter((address) => families.includes(familyOf(address)));
  const { nodeSubnets, globalSubnets } = facts.addresses;
  const hasGlobal = [...globalSubnets, ...nodeSubnets.map(({ cidr }) => cidr)].some(isGlobalIpv6);
  // Without a global prefix, public IPv6 servers go last, because they are only reachable if the router does NAT.
  const rank = (address: string) => Number(!isFirstForm && !hasGlobal && isGlobalIpv6(address));
  const servers = (reachable.length > 0 ? reachable : shared.dns.servers).toSorted((a, b) => rank(a) - rank(b));
  return {
    nameservers: config.machine.dnsServers ?? servers,
    // By default, Talos uses the node's own domain as a search domain.
    ...(searchDomains.length > 0 ? { searchDomains } : { disableSearchDomain: true }),
  };
}

/** Returns whether an address or range is in 2000::/3. */
function isGlobalIpv6(address: string): boolean {
  return /^[23][0-9a-f]{3}:/i.test(address);
}
