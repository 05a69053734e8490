import type { AddressPlan, Family, Subnet } from "../../../model/facts.ts";
import { parseRange, type Range } from "../../../model/ranges.ts";

interface AcceptedRange extends Pick<Range, "family" | "cidr" | "prefixLength"> {
  /** Longest prefix inside the range: /64 for the pods of a node, /128 for a load balancer. */
  longest: number;
  what: string;
}

export interface RouterVlan {
  /** Parent interface: `eth0`. */
  parent: string;
  vlanId: number;
  mtu: number;
  subnets: Pick<Subnet, "cidr" | "gateway">[];
  /** Addresses that the DHCP server assigns to known machines. Other machines get none. */
  reservations: { name: string; macAddress: string; address: string }[];
}

export interface Router {
  addresses: AddressPlan;
  /** Name of the peer group, and prefix of the names of prefix lists. */
  group: string;
  /** Number before the first rule in the prefix lists, which several clusters can share. */
  firstRule: number;
  /** The router's own ASN; undefined if only the user knows it. */
  asn?: number;
  /** `nextHop` is the global IPv6 address of a neighbor whose `address` is link-local. */
  neighbors: { name: string; address: string; asn: number; nextHop?: string | undefined }[];
  /** Addresses of the neighbors whose routes take precedence. @default all share the traffic */
  preferred?: string[];
  /**
   * Interface on which nodes are neighbors, by link-local addresses. Undefined if the neighbors are hosts, which all
   * clusters share, together with the group and its lists.
   */
  link?: { interface: string; vrf?: string };
  /** The VLAN, if this router is its gateway. */
  vlan?: RouterVlan;
  notes: string[];
}

/** Maximum number of equal-cost paths to an address. */
export const maximumPaths = 16;

/**
 * Returns the announced ranges: single loopback and load-balancer addresses, and the pod range of each node. Hosts also
 * announce the VNet, where the Talos and Kubernetes APIs are.
 */
function acceptedRanges(plan: AddressPlan): AcceptedRange[] {
  const single = { ipv6: 128, ipv4: 32 };
  const share = { ipv6: 64, ipv4: 24 };
  const accept = (cidrs: string[], longest: Record<Family, number>, what: string) =>
    cidrs.map((cidr): AcceptedRange => {
      const { family, prefixLength } = parseRange(cidr);
      return { family, cidr, prefixLength, longest: longest[family], what };
    });
  return [
    ...accept(plan.loopbackRanges, single, "loopbacks"),
    ...accept(plan.podSubnets, share, "pods"),
    ...accept([...plan.loadBalancerRanges, ...plan.globalSubnets], single, "load balancers"),
    ...accept(plan.sdn ? plan.nodeSubnets.map(({ cidr }) => cidr) : [], share, "nodes"),
  ];
}

const families = [
  { family: "ipv6", keyword: "ipv6", suffix: "V6", any: "::/0" },
  { family: "ipv4", keyword: "ip", suffix: "V4", any: "0.0.0.0/0" },
] as const;

/** Returns the accepted ranges with the name of their prefix list, and the keyword of FRR for the family. */
export function acceptedByFamily(router: Router) {
  const accepted = acceptedRanges(router.addresses);
  return families.flatMap((family) => {
    const ranges = accepted.filter((range) => range.family === family.family);
    return ranges.length > 0 ? { ...family, list: `${router.group}-${family.suffix}`, ranges } : [];
  });
}
