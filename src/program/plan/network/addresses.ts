/** Plans the addresses of a cluster: derived from its ID, or configured in the stack file for mode `external`. */

import { bridgeOn } from "../../../config/host-groups.ts";
import type { ClusterConfig, NetworkConfig, SharedConfig } from "../../../config/index.ts";
import { hasOtherCni } from "../../../config/network-plugin.ts";
import { type Problem, problemIf } from "../../../config/problems.ts";
import { addressInRange } from "../../../model/addressing.ts";
import type { AddressPlan, Family, Subnet } from "../../../model/facts.ts";
import {
  canonicalAddress,
  contains,
  familyOf,
  nthAddress,
  nthSubnet,
  parseRange,
  primaryFirst,
} from "../../../model/ranges.ts";
import { defaultShares, type NodeShares, nodeShares } from "../../../talos/config/node-masks.ts";
import { planNodeAddresses } from "../../../talos/nodes/node-addresses.ts";
import { overrideOf } from "../../../talos/nodes/node-identities.ts";
import { type Member, planMembers } from "../../../talos/nodes/node-members.ts";
import { planBgp } from "./bgp.ts";
import { externalProblems } from "./external.ts";
import { otherSubnetProblems } from "./other-subnets.ts";

/** Host number of the Kubernetes API's virtual IP in the node subnets. */
const vipNumber = 10;

/** Plans a cluster's addresses. Paths of problems are relative to `orrery:cluster`. */
export function planAddresses(
  config: ClusterConfig,
  shared: SharedConfig,
  stack: string,
): { plan: AddressPlan; problems: Problem[] } {
  const { id, network } = config;
  const ranges =
    network.mode === "external" ? givenRanges(network, config, stack) : derivedRanges(id, network.primaryFamily);
  const bgp = planBgp(config, shared.releases[config.release]?.bgpSpeaker);
  const globals = globalSubnets(id, shared);
  const { vip, endpoint } = network.mode === "external" ? network : {};
  const shares = nodeShares(config, ranges.podSubnets);
  const plan: AddressPlan = {
    clusterId: id,
    clusterName: config.name ?? stack,
    mode: network.mode,
    ...ranges,
    ...(endpoint && !vip ? { hasNoVip: true } : {}),
    endpoint: endpoint ?? `https://${ranges.vip.includes(":") ? `[${ranges.vip}]` : ranges.vip}:6443`,
    dnsServiceAddresses: ranges.serviceSubnets.map((cidr) => nthAddress(parseRange(cidr), 10)),
    ...attachment(id, network, shared),
    ...(bgp.parameters ? { bgp: bgp.parameters } : {}),
    maxNodes: nodesThatFit(ranges.podSubnets, shares),
    globalSubnets: globals.subnets,
  };
  const problems = [
    ...(network.mode === "external" ? externalProblems(network, shares, hasOtherCni(config)) : []),
    ...otherSubnetProblems(config, plan),
    ...problemIf(network.mode === "external" && !vip && !endpoint && controlPlanesOf(config, stack).length > 1, {
      path: "network.vip",
      message: "is missing",
      allowed: "a free address in the node subnets, because the cluster has several control plane nodes",
    }),
    ...problemIf(network.mode === "sdn" && !shared.sdn, {
      path: "network.mode",
      value: "sdn",
      message: "there is no SDN zone",
      allowed: "vlan or external",
      hint: "or configure the zone under sdn in orrery:shared",
    }),
    ...bgp.problems,
    ...globals.problems,
  ];
  return { plan, problems };
}

/** IPv6 addresses contain the decimal digits of the ID as hexadecimal text, so that both families look alike. */
function derivedRanges(id: number, primary: Family = "ipv6") {
  const ipv6 = `fd00:${id}::/64`;
  const ipv4 = `10.${id}.0.0/24`;
  const ordered = <T>(six: T, four: T): [T, T] => (primary === "ipv6" ? [six, four] : [four, six]);
  const [vip, reserved] = ordered(addressInRange(ipv6, vipNumber), addressInRange(ipv4, vipNumber));
  return {
    nodeSubnets: ordered<Subnet>(
      { family: "ipv6", cidr: ipv6, gateway: `fd00:${id}::fffe` },
      { family: "ipv4", cidr: ipv4, gateway: `10.${id}.0.254` },
    ),
    vip,
    // Talos moves one address per network interface between control planes. The address of the other family is reserved
    // for the future.
    reservedAddresses: [reserved],
    podSubnets: ordered(`fd00:${id}:240::/56`, `10.${id}.128.0/17`),
    serviceSubnets: ordered(`fd00:${id}:96::/112`, `10.${id}.96.0/24`),
    loadBalancerRanges: ordered(`fd00:${id}:1b::/120`, `10.${id}.27.0/24`),
    loopbackRanges: ordered(`fd00:255:${id}::/48`, `10.255.${id}.0/24`),
  } satisfies Partial<AddressPlan>;
}

function givenRanges(network: Extract<NetworkConfig, { mode: "external" }>, config: ClusterConfig, stack: string) {
  // Pods and services can have more families than the nodes, whose family must be the first.
  const [primary] = primaryFirst(network.nodeSubnets, String, network.primaryFamily).map(familyOf);
  const canonical = (cidrs: string[]) => primaryFirst(cidrs, String, primary).map((cidr) => parseRange(cidr).cidr);
  const subnets = canonical(network.nodeSubnets).flatMap((cidr): Subnet[] => {
    const range = parseRange(cidr);
    // Use the gateway of the same family. An invalid one is reported with its own path.
    const gateway = network.gateways.find((address) => parseRange(address).family === range.family);
    return [{ family: range.family, cidr, gateway: gateway ? canonicalAddress(gateway) : "" }];
  });
  const otherSubnets = (network.otherSubnets ?? []).map(({ cidr, gateway }): Subnet => {
    const range = parseRange(cidr);
    return { family: range.family, cidr: range.cidr, gateway: canonicalAddress(gateway) };
  });
  return {
    nodeSubnets: subnets,
    ...(otherSubnets.length > 0 ? { otherSubnets } : {}),
    vip: network.vip ? canonicalAddress(network.vip) : controlPlaneAddress(config, stack, subnets),
    reservedAddresses: [],
    podSubnets: canonical(network.podSubnets),
    serviceSubnets: canonical(network.serviceSubnets),
    loadBalancerRanges: canonical(network.loadBalancerRanges),
    loopbackRanges: [],
  } satisfies Partial<AddressPlan>;
}

function controlPlanesOf(config: ClusterConfig, stack: string): Member[] {
  return planMembers(config, config.name ?? stack).members.filter(({ role }) => role === "controlplane");
}

/** Returns the address of the first control plane. If that node has no address, `planNodes` reports it. */
function controlPlaneAddress(config: ClusterConfig, stack: string, nodeSubnets: Subnet[]): string {
  const [member] = controlPlanesOf(config, stack);
  const given = member && (member.metal ?? overrideOf(config, member)).addresses;
  const [address] = planNodeAddresses({ nodeSubnets }, member?.suffix ?? vipNumber, given, "").addresses;
  return address ?? nthAddress(parseRange(nodeSubnets[0]?.cidr ?? "0.0.0.0"), 0);
}

function attachment(
  id: number,
  network: NetworkConfig,
  shared: SharedConfig,
): Pick<AddressPlan, "bridge" | "hostBridges" | "vlanId" | "mtu" | "sdn"> {
  if (network.mode === "sdn") {
    const sdn = { vnet: `vnet${id}`, vni: 10_000 + id, snat: network.snat };
    return { bridge: sdn.vnet, mtu: shared.sdn?.mtu ?? 1450, sdn };
  }
  const vlanId = network.mode === "vlan" ? (network.vlanId ?? id) : network.vlanId;
  const renamed = Object.keys(shared.proxmox.hosts)
    .map((host) => [host, bridgeOn(shared.proxmox, host, network.bridge)])
    .filter(([, bridge]) => bridge !== network.bridge);
  return {
    bridge: network.bridge,
    ...(renamed.length > 0 ? { hostBridges: Object.fromEntries(renamed) } : {}),
    mtu: network.mtu,
    ...(vlanId === undefined ? {} : { vlanId }),
  };
}

/**
 * Returns how many nodes the pod ranges can hold. It assumes at most the default range size per node, because another
 * CNI can assign its own ranges.
 */
function nodesThatFit(podSubnets: string[], shares: NodeShares): number {
  const counts = podSubnets.map((cidr) => {
    const { family, prefixLength } = parseRange(cidr);
    return 2 ** Math.max(0, shares[family] - prefixLength, defaultShares[family] - prefixLength);
  });
  return Math.min(...counts);
}

function globalSubnets(id: number, shared: SharedConfig): { subnets: string[]; problems: Problem[] } {
  const subnets: string[] = [];
  const problems: Problem[] = [];
  for (const prefix of shared.ipv6GlobalPrefixes) {
    const range = parseRange(prefix);
    const subnet = nthSubnet(range, 64, id);
    if (subnet && contains(range, parseRange(subnet))) subnets.push(subnet);
    else {
      problems.push({
        path: "id",
        value: id,
        message: `the global prefix ${prefix} has no /64 number ${id}`,
        hint: "use a smaller ID, or a prefix of /56 or shorter for ipv6GlobalPrefixes in orrery:shared",
      });
    }
  }
  return { subnets, problems };
}
