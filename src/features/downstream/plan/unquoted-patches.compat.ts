/**
 * Keeps the patches of deployed downstream clusters. Up to Orrery 1.8, text that Talos reads as a date or a number had no
 * quotes. Most settings accept that, and Cluster API replaces all machines when the text of a patch changes.
 */
import { parse, stringify } from "yaml";
import { leavesOf } from "../../../config/leaf-values.ts";
import { pathOf } from "../../../config/problems.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { patchTexts } from "../../../talos/config/patches/patches.ts";
import type { Patch } from "../../../talos/config/types.ts";
import type { DownstreamCluster } from "./downstream-cluster.ts";

const unquoted = (patch: unknown): string => stringify(patch, { lineWidth: 0 });

/** Returns the lists of patches that lack quotes in the delivered objects of a cluster. */
export function unquotedPatchesOf(
  cluster: string,
  objects: readonly Partial<KubernetesObject>[],
): Pick<DownstreamCluster, "unquotedPatches"> {
  const leaves = objects
    .filter(({ metadata }) => metadata?.namespace === cluster || metadata?.name === cluster)
    .filter(({ kind = "" }) => /^(Talos(ConfigTemplate|ControlPlane)|TenantCluster)$/.test(kind))
    .flatMap(({ spec }, index) => leavesOf(spec).map(({ leaf, path }) => ({ leaf, path: [index, ...path] })))
    .filter(({ leaf, path }) => typeof leaf === "string" && path.some((key) => /patches$/i.test(String(key))));
  const lists = [...Map.groupBy(leaves, ({ path }) => path.slice(0, -1).join()).values()];
  const found = lists.map((list) => list.map(({ leaf }) => String(leaf))).filter((list) => list.some(lacksQuotes));
  return found.length > 0 ? { unquotedPatches: found } : {};
}

function lacksQuotes(text: string): boolean {
  try {
    const patch = parse(text);
    return unquoted(patch) === text && patchTexts([patch])[0] !== text;
  } catch {
    // A tenant has written it.
    return false;
  }
}

/** Formats patches. Any change of them replaces the machines, and so also adds the quotes. */
export function keptPatchTexts(patches: Patch[], { unquotedPatches = [] }: DownstreamCluster): string[] {
  const earlier = unquotedPatches.length > 0 ? patches.map(unquoted) : [];
  const isDeployed = unquotedPatches.some((list) => list.join("\0").includes(earlier.join("\0")));
  return isDeployed ? earlier : patchTexts(patches);
}

/** @param texts of the patches that the cluster gets */
export function unquotedWarnings({ name, config }: DownstreamCluster, texts: readonly string[]): string[] {
  if (!texts.some(lacksQuotes)) return [];
  const renewal = `${pathOf(["downstream", "clusters", name, "renewal"])} to ${Number(config.renewal ?? 0) + 1}`;
  return [
    `the machines of ${name} got a text without quotes that Talos can read as a date or a number; to correct it, set ${renewal}, which replaces them`,
  ];
}
