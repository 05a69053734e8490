/**
 * Handles `validSubnets` and `advertisedSubnets`, with which the kubelet and etcd select a node's addresses. Each range
 * adds the addresses in it, and a range that starts with `!` removes them. Patches can use other ranges than Orrery, as
 * long as they select the planned addresses.
 */
import { isIP } from "node:net";
import type { NodePlan } from "../../../model/facts.ts";
import { contains, parseRange, type Range } from "../../../model/ranges.ts";
import { put, take } from "../forms/paths.ts";
import { isWritten, listAt, type PlacedPatch } from "../patches/stack-patches.ts";

export const kubeletFilter = "machine.kubelet.nodeIP.validSubnets";
export const etcdFilter = "cluster.etcd.advertisedSubnets";

/**
 * Returns whether the ranges in the user's patches still select the node's planned addresses.
 * @param subnets of the node
 */
export function keepsAddresses(
  patches: readonly PlacedPatch[],
  filter: string,
  subnets: readonly string[],
  { role, addresses }: NodePlan,
): boolean {
  const entries = withinSubnets(entriesOf(patches.filter(isWritten), filter), subnets);
  if (!entries) return false;
  if (filter === etcdFilter && role === "worker") return true;
  if (filter === kubeletFilter && entries.every((entry) => subnets.includes(entry))) return true;
  let chosen: string[] = [];
  for (const entry of entries) {
    const found = addresses.filter((address) => contains(rangeOf(entry) as Range, parseRange(address)));
    chosen = entry.startsWith("!") ? chosen.filter((each) => !found.includes(each)) : [...chosen, ...found];
  }
  return chosen[0] === addresses[0] && (filter === etcdFilter || addresses.every((each) => chosen.includes(each)));
}

/** Replaces Orrery's ranges with those of the user's patches, unless the user's ranges only repeat Orrery's. */
export function withNarrowerFilters(patches: readonly PlacedPatch[]): readonly PlacedPatch[] {
  const own = patches.filter(({ path }) => !path);
  return [kubeletFilter, etcdFilter].reduce((result, filter) => {
    const entries = withinSubnets(entriesOf(patches.filter(isWritten), filter), entriesOf(own, kubeletFilter)) ?? [];
    if (entries.every((entry) => entriesOf(own, filter).includes(entry))) return result;
    const setting = result.filter(({ path, content }) => !path && listAt(content, filter).length > 0);
    return result.map((patch) => {
      if (!setting.includes(patch)) return patch;
      const content = structuredClone(patch.content);
      take(content, filter);
      if (patch === setting[0]) put(content, filter, entries);
      return { content };
    });
  }, patches);
}

function entriesOf(patches: readonly PlacedPatch[], filter: string): string[] {
  return patches.flatMap(({ content }) => listAt(content, filter).map(String));
}

/**
 * Replaces each wider range with the subnets in it, because it could also match a loopback or another link.
 * Returns undefined if an entry is not a range, or adds addresses of another network.
 */
function withinSubnets(entries: readonly string[], subnets: readonly string[]): string[] | undefined {
  const lists = entries.map((entry) => {
    const range = rangeOf(entry);
    if (!range) return [];
    const inner = subnets.filter((cidr) => contains(range, parseRange(cidr)));
    if (entry.startsWith("!")) return [entry];
    return inner.length === 0 && subnets.some((cidr) => contains(parseRange(cidr), range)) ? [entry] : inner;
  });
  return lists.some((list) => list.length === 0) ? undefined : [...new Set(lists.flat())];
}

function rangeOf(entry: string): Range | undefined {
  const [, cidr = "", address = "", length = "0"] = entry.match(/^!?(([\da-f.:]+)(?:\/(\d+))?)$/i) ?? [];
  const version = isIP(address);
  return version !== 0 && Number(length) <= (version === 4 ? 32 : 128) ? parseRange(cidr) : undefined;
}
