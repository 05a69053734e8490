/** Finds the version of a chart that a stack file names, or that staging holds. Pure functions. */
import type { ClusterFacts } from "../addon.ts";
import { versionGroup } from "./upgrade-rules.ts";

/** Add-ons whose version has its own key in a release. Their entries in the catalogue select the version themselves. */
export const releaseKeys: ReadonlyMap<string, "cilium" | "gatewayApi"> = new Map([
  ["cilium", "cilium"],
  ["gateway-api", "gatewayApi"],
]);

export interface NamedVersion {
  /** `held` is the deployed version, while a new one waits for another cluster. */
  source: "cluster" | "held" | "release";
  /** The add-on for which it is set. It can be another one of the same group. */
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
