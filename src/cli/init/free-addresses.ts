/** Finds addresses for a new cluster in an existing IPv4 network. */
import { isIPv4 } from "node:net";
import { Address4 } from "ip-address";
import { probePort } from "../doctor/addresses.ts";
import { readNeighbors } from "./neighbors.ts";

/** Returns whether a machine answers at an address. */
export type IsAnswering = (address: string) => Promise<boolean>;

/** A machine that drops the connection still answers ARP, if it is on the same link as this one. */
export async function isAnswering(address: string): Promise<boolean> {
  if (["open", "refused"].includes(await probePort(address))) return true;
  return (await readNeighbors()).includes(address);
}

/** Returns the position of an address in a range: 11 for 192.168.1.11 in 192.168.1.0/24. */
export function numberIn(range: string, address: string): number {
  return Number(new Address4(address).bigInt() - new Address4(range).startAddress().bigInt());
}

export function addressIn(range: string, number: number): string {
  return Address4.fromBigInt(new Address4(range).startAddress().bigInt() + BigInt(number)).correctForm();
}

function lastNumber(range: string): number {
  return 2 ** (32 - new Address4(range).subnetMask) - 2;
}

export function isInRange(range: string, address: string): boolean {
  return isIPv4(address) && numberIn(range, address) >= 1 && numberIn(range, address) <= lastNumber(range);
}

/** In the public network of a rented host, the other addresses belong to other customers. */
export function isPrivate(range: string): boolean {
  return !new Address4(range).isGlobal();
}

/** Returns the numbers of both ends of `192.168.1.100-192.168.1.199`; undefined if that is not a part of the range. */
export function spanIn(range: string, text: string): [first: number, last: number] | undefined {
  const [first = "", last = "", more] = text.split("-");
  if (more !== undefined || !isInRange(range, first) || !isInRange(range, last)) return undefined;
  const span: [number, number] = [numberIn(range, first), numberIn(range, last)];
  return span[0] <= span[1] ? span : undefined;
}

interface Search {
  range: string;
  /** Returns whether an address is known to be used. Those are not probed. */
  isReserved: (address: string) => boolean;
  isAnswering: IsAnswering;
}

/** Limits the search, because every address seems to be in use behind a firewall that rejects connections. */
const mostProbes = 256;

/** Returns the next free addresses from a number on, and then those before it. Returns fewer if there are not enough. */
export async function freeAddresses(search: Search, from: number, count: number): Promise<string[]> {
  const last = lastNumber(search.range);
  const candidates: string[] = [];
  for (let step = 0; step < last && candidates.length < mostProbes; step += 1) {
    const address = addressIn(search.range, ((from - 1 + step) % last) + 1);
    if (!search.isReserved(address)) candidates.push(address);
  }
  const free: string[] = [];
  while (free.length < count && candidates.length > 0) {
    const next = candidates.splice(0, count - free.length);
    const answers = await Promise.all(next.map((address) => search.isAnswering(address)));
    free.push(...next.filter((_, index) => !answers[index]));
  }
  return free;
}
