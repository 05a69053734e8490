/**
 * Keeps patches from doubling entries of lists, because Talos appends to most lists.
 * Source: github.com/siderolabs/talos, v1.13.9: pkg/machinery/config/merge/merge.go.
 */
import { isDeepStrictEqual } from "node:util";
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
 * Lists whose change reboots a node are not among them, because Talos accepts their double entries.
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

/** Entry that Talos generates. */
const generated = {
  list: "cluster.apiServer.admissionControl[PodSecurity].configuration.exemptions.namespaces",
  value: "kube-system",
};

interface Entry {
  list: string;
  value: unknown;
  /** Removes the entry from its patch. @default none: Talos generates it */
  remove?: () => void;
}

/**
 * Removes double entries, in place. An entry of the stack file replaces an earlier one for the same thing, such as the
 * mount of the same folder.
 */
export function removeDoubleEntries(patches: readonly PlacedPatch[], lists = uniqueLists): void {
  let entries: Entry[] = [generated];
  for (const patch of patches) visit(patch.content, documentId(patch.content), isWritten(patch));

  function visit(value: Plain, path: string, isOfStack: boolean): void {
    if (isDeletion(value)) {
      entries = entries.filter(({ list }) => ![".", "["].some((next) => `${list}.`.startsWith(`${path}${next}`)));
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
    const removed = new Set<number>();
    const identity = (value: unknown) => (keys && isObject(value) ? keys.map((name) => value[name]) : value);
    // Talos deletes before it appends, and finds the entry by the first key.
    for (const deletion of values.filter(isDeletion)) {
      const [name = "", wanted] = Object.entries(deletion as Plain).find(([each]) => each !== "$patch") ?? [];
      entries = entries.filter((entry) => entry.list !== list || (entry.value as Plain | null)?.[name] !== wanted);
    }
    for (const [index, value] of values.entries()) {
      if (isDeletion(value)) continue;
      const remove = () => {
        removed.add(index);
        parent[key] = values.filter((_, each) => !removed.has(each));
      };
      const isSame = (entry: Entry) => entry.list === list && isDeepStrictEqual(identity(entry.value), identity(value));
      const earlier = isOfStack ? entries.find(isSame) : undefined;
      if (earlier && isDeepStrictEqual(earlier.value, value)) {
        remove();
        continue;
      }
      earlier?.remove?.();
      entries = [...entries.filter((entry) => entry !== earlier), { list, value, remove }];
    }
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
