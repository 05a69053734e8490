/**
 * Removes duplicate list entries from patches, because Talos appends to most lists when it merges patches.
 * Source: github.com/siderolabs/talos, v1.13.9: pkg/machinery/config/merge/merge.go.
 */
import { inspect, isDeepStrictEqual } from "node:util";
import { isObject } from "../../../config/is-object.ts";
import { documentId, isDeletion, isWritten, listAt, type PlacedPatch, type Plain } from "./stack-patches.ts";

/** Lists whose entries Talos merges with each other, and the key that identifies an entry. */
const mergedLists: Record<string, string> = {
  "cluster.apiServer.admissionControl": "name",
  "machine.network.interfaces": "interface",
};

type UniqueList = [list: RegExp, keys?: string[]];

/** The API server does not start if one of its exemptions is listed twice. */
export const exemptionLists: UniqueList = [
  /^cluster\.apiServer\.admissionControl\[PodSecurity\]\.configuration\.exemptions\.\w+$/,
];

/**
 * Lists that must contain an entry only once, and the keys that identify an entry; without keys, its whole value does.
 * Lists whose change would reboot a node are left out; Talos accepts duplicates in them.
 */
const uniqueLists: UniqueList[] = [
  [/^(machine|cluster\.apiServer)\.certSANs$/],
  [/^machine\.(network\.(nameservers|searchDomains)|time\.servers|kubelet\.clusterDNS)$/],
  [/^machine\.network\.interfaces\[.*\]\.addresses$/],
  [/^machine\.network\.interfaces\[.*\]\.routes$/, ["network", "gateway", "metric"]],
  [/^machine\.registries\.mirrors\..*\.endpoints$/],
  [/^machine\.features\.kubernetesTalosAPIAccess\.allowed\w+$/],
  [/^machine\.kernel\.modules$/, ["name"]],
  [/^machine\.kubelet\.extraMounts$/, ["destination"]],
  [/^machine\.kubelet\.extraConfig\.registerWithTaints$/, ["key", "effect"]],
  [/^cluster\.(apiServer|controllerManager|scheduler)\.extraVolumes$/, ["mountPath"]],
  exemptionLists,
  [/^cluster\.(extraManifests|externalCloudProvider\.manifests)$/],
  [/^cluster\.inlineManifests$/, ["name"]],
  [/^(User)?VolumeConfig\/.*\.encryption\.keys$/],
];

/** A list entry that Talos generates itself, so that a patch must not add it again. */
const generated = {
  list: "cluster.apiServer.admissionControl[PodSecurity].configuration.exemptions.namespaces",
  value: "kube-system",
};

interface Entry {
  value: unknown;
  /** Where a patch has the entry. @default none: Talos generates it */
  place?: { source: PatchList; index: number };
}

/** A list in a patch, with its original values and the indexes of the removed ones. */
interface PatchList {
  parent: Plain;
  key: string;
  values: unknown[];
  removed: Set<number>;
}

/** Returns the same text for equal values, so that a long list needs no comparison of each entry with all others. */
function lookupKey(value: unknown): string {
  return typeof value === "string" ? value : inspect(value, { sorted: true });
}

/**
 * Removes duplicates, in place. A user's entry replaces an earlier one with the same identity, such as a mount path.
 */
export function removeDoubleEntries(patches: readonly PlacedPatch[], lists = uniqueLists): void {
  /** The entries so far, by the path of their list and the lookup key of their identity. */
  const known = new Map<string, Map<string, Entry[]>>();
  known.set(generated.list, new Map([[lookupKey(generated.value), [{ value: generated.value }]]]));
  for (const patch of patches) visit(patch.content, documentId(patch.content), isWritten(patch));

  function visit(value: Plain, path: string, isOfStack: boolean): void {
    if (isDeletion(value)) {
      for (const list of known.keys()) {
        if ([".", "["].some((next) => `${list}.`.startsWith(`${path}${next}`))) known.delete(list);
      }
      return;
    }
    for (const [key, inner] of Object.entries(value)) {
      const below = path === "" ? key : `${path}.${key}`;
      const name = Object.hasOwn(mergedLists, below) ? mergedLists[below] : undefined;
      if (isObject(inner)) visit(inner, below, isOfStack);
      else if (Array.isArray(inner) && name === undefined) visitList(value, key, below, isOfStack);
      else if (Array.isArray(inner) && name !== undefined) {
        const named = inner.filter((entry) => isObject(entry) && entry[name] !== undefined);
        for (const entry of named) visit(entry, `${below}[${entry[name]}]`, isOfStack);
      }
    }
  }

  function visitList(parent: Plain, key: string, list: string, isOfStack: boolean): void {
    const [isUnique, keys] = lists.find(([pattern]) => pattern.test(list)) ?? [];
    if (!isUnique) return;
    const values = parent[key] as unknown[];
    const source: PatchList = { parent, key, values, removed: new Set() };
    const identity = (value: unknown) => (keys && isObject(value) ? keys.map((name) => value[name]) : value);
    const entries = known.get(list) ?? new Map<string, Entry[]>();
    known.set(list, entries);
    // Talos deletes before it appends.
    forgetDeleted(entries, values.filter(isDeletion) as Plain[]);
    const shortened = new Set<PatchList>();
    const remove = ({ place }: Entry) => {
      if (!place) return;
      place.source.removed.add(place.index);
      shortened.add(place.source);
    };
    for (const [index, value] of values.entries()) {
      if (isDeletion(value)) continue;
      const entry: Entry = { value, place: { source, index } };
      const lookup = lookupKey(identity(value));
      const similar = entries.get(lookup) ?? [];
      const isSame = (other: Entry) => isDeepStrictEqual(identity(other.value), identity(value));
      const earlier = isOfStack ? similar.find(isSame) : undefined;
      if (earlier && isDeepStrictEqual(earlier.value, value)) {
        remove(entry);
        continue;
      }
      if (earlier) remove(earlier);
      entries.set(lookup, [...similar.filter((other) => other !== earlier), entry]);
    }
    for (const each of shortened) each.parent[each.key] = each.values.filter((_, index) => !each.removed.has(index));
  }
}

/** Removes the entries that `$patch: delete` deletes. Talos finds them by the first other key of the deletion. */
function forgetDeleted(entries: Map<string, Entry[]>, deletions: readonly Plain[]): void {
  const selectors = deletions.map((each) => Object.entries(each).find(([key]) => key !== "$patch") ?? [""]);
  for (const [name, group] of Map.groupBy(selectors, ([key]) => String(key))) {
    const deleted = new Set(group.map(([, value]) => value));
    const remains = ({ value }: Entry) => !deleted.has((value as Plain | null)?.[name]);
    for (const [lookup, similar] of entries) entries.set(lookup, similar.filter(remains));
  }
}

/** Empties a list of Orrery's patches, in place, if the stack file has patches with entries for it. */
export function replaceDefaults(patches: readonly PlacedPatch[], list: string): void {
  if (!patches.some((patch) => isWritten(patch) && listAt(patch.content, list).length > 0)) return;
  const keys = list.split(".");
  for (const { content } of patches.filter((patch) => !isWritten(patch) && listAt(patch.content, list).length > 0)) {
    const parent = keys.slice(0, -1).reduce((at, key) => at[key] as Plain, content);
    delete parent[keys.at(-1) ?? ""];
  }
}
