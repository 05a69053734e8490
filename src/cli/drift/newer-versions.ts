// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import semver from "semver";
import type { Release, SharedConfig } from "../../config/shared.ts";
import { messageOf } from "../../model/message.ts";
import { newerThan, VersionSources } from "../outdated/sources.ts";

const names = { talos: "Talos", kubernetes: "Kubernetes", cilium: "Cilium" };

/** Returns the newer versions for each release, and the sources that did not answer. */
export async function newerVersions(releases: SharedConfig["releases"]): Promise<string[]> {
  const sources = new VersionSources();
  const lists = {
    talos: (release: Release) => sources.talos(release),
    kubernetes: () => sources.kubernetes(),
    cilium: () => sources.chart({ repository: "https://helm.cilium.io", name: "cilium" }),
  };
  const checks = Object.entries(releases).flatMap(([name, release]) =>
    (["talos", "kubernetes", "cilium"] as const).map(async (part) => {
      const current = release[part];
      try {
        const newer = newerThan(current, await lists[part](release));
        const newest = new Set([`~${current}`, "*"].flatMap((range) => semver.maxSatisfying(newer, range) ?? []));
        return newest.size > 0 ? [`release ${name}: ${names[part]} ${current} -> ${[...newest].join(" or ")}`] : [];
      } catch (error) {
        return [`the newest version of ${names[part]} is not known: ${messageOf(error)}`];
      }
    }),
  );
  return [...new Set((await Promise.all(checks)).flat())];
}
