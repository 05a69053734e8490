/** Calculates addresses, IDs and numbers from a cluster's ID and a node's suffix (its number in the cluster). */
import type { AddressPlan, NodePlan, Subnet } from "./facts.ts";
import { contains, familyOf, nthAddress, parseRange } from "./ranges.ts";

/** Caches the results of {@link addressInRange}, because a plan needs the same addresses in several places. */
const addresses = new Map<string, string>();

/**
 * Returns an address of a range, without prefix length. In IPv6, the decimal digits of the number are used as
 * hexadecimal text: number 11 of `fd00:101::/64` is `fd00:101::11`, similar to the IPv4 address.
 * @throws RangeError if the address is outside the range
 */
export function addressInRange(cidr: string, number: number): string {
  const key = `${cidr} ${number}`;
  const address = addresses.get(key) ?? calculate(cidr, number);
  addresses.set(key, address);
  return address;
}

function calculate(cidr: string, number: number): string {
  if (!canHoldNumber(cidr, number)) throw new RangeError(`${cidr} has no address number ${number}`);
  return nthAddress(parseRange(cidr), indexIn(cidr, number));
}

/** Returns whether a range is large enough for {@link addressInRange}. */
export function canHoldNumber(cidr: string, number: number): boolean {
  const { first, last } = parseRange(cidr);
  return first + BigInt(indexIn(cidr, number)) <= last;
}

function indexIn(cidr: string, number: number): number {
  return Number(parseRange(cidr).family === "ipv6" ? `0x${number}` : number);
}

/** Adds the prefix length of the address's node subnet: `fd00:101::11/64`. */
export function withPrefixLength(plan: AddressPlan, address: string): string {
  return `${address}/${subnetOf(plan, address).cidr.split("/")[1]}`;
}

/** Returns the subnet of a node's address. */
export function subnetOf(plan: AddressPlan, address: string): Subnet {
  const other = plan.otherSubnets?.find(({ cidr }) => contains(parseRange(cidr), parseRange(address)));
  const subnet = other ?? plan.nodeSubnets.find(({ family }) => family === familyOf(address));
  if (!subnet) throw new RangeError(`the cluster has no node subnet with the address family of ${address}`);
  return subnet;
}

/** Returns the ranges of all subnets that nodes can be in. */
export function nodeRanges({ nodeSubnets, otherSubnets = [] }: AddressPlan): string[] {
  return [...nodeSubnets, ...otherSubnets].map(({ cidr }) => cidr);
}

/** Returns the subnets of a node that are behind a router. */
export function otherSubnetsOf(plan: AddressPlan, { addresses }: Pick<NodePlan, "addresses">): Subnet[] {
  return (plan.otherSubnets ?? []).filter(({ cidr }) =>
    addresses.some((address) => contains(parseRange(cidr), parseRange(address))),
  );
}

/** Returns a node's loopback addresses, which BGP announces; empty if the plan has no loopback ranges. */
export function loopbacks(plan: AddressPlan, suffix: number): string[] {
  return plan.loopbackRanges.map((cidr) => addressInRange(cidr, suffix));
}

/** Returns the ID of a node's VM on Proxmox: 101011 for suffix 11 of cluster 101. */
export function vmId(clusterId: number, suffix: number): number {
  return clusterId * 1000 + suffix;
}

/**
 * Returns the MAC address of a node's VM: Proxmox' prefix, then the digits of the VM ID. This makes nodes easy to
 * identify on a switch: `bc:24:11:10:10:11` is VM 101011.
 */
export function macAddress(clusterId: number, suffix: number): string {
  return `bc:24:11:${vmDigits(clusterId, suffix)}`;
}

export const additionalMacPrefix = "02:24:";

/**
 * MAC address of an additional network device: a locally administered address with the device's number, from 1 on, and
 * the digits of the VM ID.
 */
export function additionalMacAddress(clusterId: number, suffix: number, device: number): string {
  return `${additionalMacPrefix}${String(device).padStart(2, "0")}:${vmDigits(clusterId, suffix)}`;
}

function vmDigits(clusterId: number, suffix: number): string {
  const digits = String(vmId(clusterId, suffix)).padStart(6, "0");
  return `${digits.slice(0, 2)}:${digits.slice(2, 4)}:${digits.slice(4, 6)}`;
}

/** Returns the ASN of a node's BGP speaker, from the 32-bit private range. */
export function nodeAsn(clusterId: number, suffix: number): number {
  return 4_210_000_000 + clusterId * 1000 + suffix;
}

/**
 * Returns the link-local address that an interface derives from its MAC address (modified EUI-64, RFC 4291 appendix A):
 * `fe80::be24:11ff:fe10:1011` for `bc:24:11:10:10:11`. Undefined without a MAC address.
 */
export function linkLocalAddress({ macAddress }: Pick<NodePlan, "macAddress">): string | undefined {
  if (!macAddress) return undefined;
  const bytes = macAddress.split(":").map((byte) => Number.parseInt(byte, 16));
  const [a = 0, b = 0, c = 0, d = 0, e = 0, f = 0] = bytes;
  const groups = [
    [a ^ 0x02, b],
    [c, 0xff],
    [0xfe, d],
    [e, f],
  ].map(([high = 0, low = 0]) => ((high << 8) | low).toString(16));
  return parseRange(`fe80::${groups.join(":")}`).cidr.replace("/128", "");
}

/** Returns the bridge of the cluster's VMs on a host. */
export function bridgeOf({ bridge, hostBridges }: AddressPlan, host = ""): string {
  return hostBridges?.[host] ?? bridge;
}
