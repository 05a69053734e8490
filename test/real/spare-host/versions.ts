/** Chooses the versions before and after the upgrade. */
// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import semver from "semver";
import type { VersionSources } from "../../../src/cli/outdated/sources.ts";
import type { Release } from "../../../src/config/index.ts";
import type { Versions } from "../../../src/model/facts.ts";

export type NodeVersions = Pick<Versions, "talos" | "kubernetes">;
export type PublishedVersions = Pick<VersionSources, "talos" | "kubernetes">;

export interface Upgrade {
  from: NodeVersions;
  to: NodeVersions;
}

/**
 * Starts from the previous published patches: the Image Factory refuses versions that are marked as broken, and omits
 * them from its list. A version without an earlier patch stays.
 */
export async function chooseUpgrade(release: Release, published: PublishedVersions): Promise<Upgrade> {
  const to = { talos: release.talos, kubernetes: release.kubernetes };
  const from = {
    talos: previousPatch(to.talos, await published.talos(release), "the Image Factory does not list Talos"),
    kubernetes: previousPatch(to.kubernetes, await published.kubernetes(), "Talos has no image of Kubernetes"),
  };
  if (textOf(from) !== textOf(to)) return { from, to };
  throw new Error(`cannot test an upgrade, because ${textOf(to)} have no earlier patches; set --kubernetes`);
}

function previousPatch(version: string, published: string[], missing: string): string {
  const patches = published.filter((each) => semver.satisfies(each, version.replace(/\d+$/, "x")));
  if (!patches.some((each) => semver.eq(each, version))) throw new Error(`${missing} ${version}`);
  return semver.maxSatisfying(patches, `<${version}`) ?? version;
}

export function textOf({ talos = "unknown", kubernetes = "unknown" }: Partial<NodeVersions>): string {
  return `Talos ${talos} and Kubernetes ${kubernetes.replace(/^v/, "")}`;
}
