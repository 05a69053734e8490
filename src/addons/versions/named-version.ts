/**
 * Finds the chart version that overrides the catalogue's: from the cluster's stack file, from its release in
 * `orrery:shared`, or the deployed version while an upgrade waits. Pure functions.
 */
import type { ClusterFacts } from "../addon.ts";
import { versionGroup } from "./upgrade-rules.ts";

/** Add-ons whose version has its own key in a release. Their entries in the catalogue select the version themselves. */
export const releaseKeys: ReadonlyMap<string, "cilium" | "gatewayApi"> = new Map([
  ["cilium", "cilium"],
  ["gateway-api", "gatewayApi"],
]);

export interface NamedVersion {
  /** `held` is the deployed version, which stays while the new version waits for another cluster to run it first. */
  source: "cluster" | "held" | "release";
  /**
   * The add-on for which the version is set. It can be another add-on that shares the version through `sameVersionAs`.
   */
  addon: string;
  version: string;
}

export type VersionFacts = Pick<ClusterFacts, "release" | "charts" | "heldCharts">;

/** Returns undefined if the catalogue selects the version. */
export function namedVersion(name: string, { release, charts, heldCharts }: VersionFacts): NamedVersion | undefined {
  const key = releaseKeys.get(name);
  const ofRelease = key ? { [name]: release[key] } : release.charts;
  const sources = { cluster: charts, held: heldCharts, release: ofRelease };
  const group = [name, ...versionGroup(name)];
  for (const source of ["cluster", "held", "release"] as const) {
    for (const addon of group) {
      const version = sources[source]?.[addon];
      if (typeof version === "string") return { source, addon, version };
    }
  }
  return undefined;
}
