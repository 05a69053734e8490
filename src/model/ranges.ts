/** Calculates with ranges of addresses, so that they can be compared across a fleet. Pure functions. */
import { Address4, Address6 } from "ip-address";
import type { Family } from "./facts.ts";

export interface Range {
  readonly family: Family;
  /** Canonical CIDR notation, or `first-last`. */
  readonly cidr: string;
  readonly prefixLength: number;
  readonly first: bigint;
  readonly last: bigint;
}

/** Returns the address family. Only IPv6 addresses contain colons. */
export function familyOf(address: string): Family {
  return address.includes(":") ? "ipv6" : "ipv4";
}

/** Parsed ranges by CIDR notation, because the checks of a fleet compare the same ranges many times. */
const parsedRanges = new Map<string, Range>();

/** Parses CIDR notation or `first-last`. An address without a prefix length is a range of one address. */
export function parseRange(cidr: string): Range {
  const range = parsedRanges.get(cidr) ?? parse(cidr);
  parsedRanges.set(cidr, range);
  return range;
}

function parse(cidr: string): Range {
  const [from, to] = cidr.includes("-") ? cidr.split("-").map(parse) : [];
  if (from && to) return { ...from, cidr: `${nthAddress(from, 0)}-${nthAddress(to, 0)}`, last: to.last };
  const family = familyOf(cidr);
  const parsed = family === "ipv6" ? new Address6(cidr) : new Address4(cidr);
  const start = parsed.startAddress();
  return {
    family,
    cidr: `${start.correctForm()}/${parsed.subnetMask}`,
    prefixLength: parsed.subnetMask,
    first: start.bigInt(),
    last: parsed.endAddress().bigInt(),
  };
}

export function canonicalAddress(address: string): string {
  return familyOf(address) === "ipv6" ? new Address6(address).correctForm() : new Address4(address).correctForm();
}

export function overlap(one: Range, other: Range): boolean {
  return one.family === other.family && one.first <= other.last && other.first <= one.last;
}

/** Returns whether `outer` contains all of `inner`. */
export function contains(outer: Range, inner: Range): boolean {
  return outer.family === inner.family && outer.first <= inner.first && inner.last <= outer.last;
}

/** Returns address number `index` of a range: number 10 of `fd00:101:96::/112` is `fd00:101:96::a`. */
export function nthAddress(range: Range, index: number): string {
  const value = range.first + BigInt(index);
  return range.family === "ipv6" ? Address6.fromBigInt(value).correctForm() : Address4.fromBigInt(value).correctForm();
}

/** Returns subnet number `index` with a longer prefix; undefined if the range has no such subnet. */
export function nthSubnet(range: Range, prefixLength: number, index: number): string | undefined {
  const bits = range.family === "ipv6" ? 128 : 32;
  const first = range.first + (BigInt(index) << BigInt(bits - prefixLength));
  if (prefixLength < range.prefixLength || first > range.last) return undefined;
  const address = range.family === "ipv6" ? Address6.fromBigInt(first) : Address4.fromBigInt(first);
  return `${address.correctForm()}/${prefixLength}`;
}

/** Moves items of the primary family to the front and otherwise keeps the order. Kubernetes uses the first family as the primary one. */
export function primaryFirst<T>(items: readonly T[], addressOf: (item: T) => string, primary: Family = "ipv6"): T[] {
  const rank = (item: T) => (familyOf(addressOf(item)) === primary ? 0 : 1);
  return items.toSorted((one, other) => rank(one) - rank(other));
}
