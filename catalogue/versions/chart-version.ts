/** Selects the version of a chart: that of the cluster, or else of its release, or else of its defaults. Pure functions. */

import { plainVersion } from "../../config/addons.ts";
import { defaultsVersions } from "../../config/defaults.ts";
import type { ClusterConfig, Release } from "../../config/index.ts";
import { withDefaults } from "../../facts/defaults/defaults.ts";
import type { Addon, Chart, ClusterFacts } from "../addon.ts";
import { versionInDefaults } from "./default-versions.ts";
import { versionGroup } from "./upgrade-rules.ts";

export type VersionsByAddon = Readonly<Record<string, string>>;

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

/** Returns the versions in `addons.<name>.chart.version`. */
export function overridesOf({ addons }: Pick<ClusterConfig, "addons">): VersionsByAddon {
  return Object.fromEntries(
    Object.entries(addons).flatMap(([name, entry]) =>
      typeof entry === "object" && entry.chart?.version ? [[name, entry.chart.version]] : [],
    ),
  );
}

/** Returns a release with the Cilium of one cluster, which also decides the order of its upgrades. */
export function withCilium(release: Release, version: string | undefined): ClusterFacts["release"] {
  const cilium = plainVersion(version ?? release.cilium);
  return cilium === release.cilium ? release : { ciliumOfRelease: release.cilium, ...release, cilium };
}

/** Adds the versions of a cluster's stack file to its facts. */
export function withOverrides(facts: ClusterFacts, config: Pick<ClusterConfig, "addons">): ClusterFacts {
  const charts = overridesOf(config);
  const release = withCilium(facts.release, charts.cilium ?? facts.heldCharts?.cilium);
  return { ...facts, release, ...(Object.keys(charts).length > 0 ? { charts } : {}) };
}

export type VersionFacts = Pick<ClusterFacts, "release" | "charts" | "heldCharts">;

/** Returns undefined if the catalogue selects the version. */
export function namedVersion(name: string, { release, charts, heldCharts }: VersionFacts): NamedVersion | undefined {
  const key = releaseKeys.get(name);
  const ofRelease = key ? { [name]: release[key] } : release.charts;
  const sources = { cluster: charts, held: heldCharts, release: ofRelease };
  for (const source of ["cluster", "held", "release"] as const) {
    for (const addon of [name, ...versionGroup(name)]) {
      const version = sources[source]?.[addon];
      if (typeof version === "string") return { source, addon, version };
    }
  }
  return undefined;
}

/** Returns the version of an add-on in the newest defaults; empty if it has no chart. */
export function newestVersion({ chart }: Pick<Addon, "chart">, facts: ClusterFacts): string {
  return typeof chart?.version === "function" ? chart.version(facts) : (chart?.version ?? "");
}

/** Returns the version that an add-on gets without a named one; empty if it has no chart. */
export function defaultVersion(addon: Pick<Addon, "name" | "chart">, facts: ClusterFacts): string {
  return versionInDefaults(addon.name, newestVersion(addon, facts), facts);
}

/** Returns the version of its chart that a cluster gets, for an add-on whose values depend on it. */
export function chartVersionOf(name: string, chart: Addon["chart"], facts: ClusterFacts): string {
  return effectiveChart({ name, chart }, facts)?.version ?? "";
}

/** Returns the chart that a cluster gets for an add-on. */
export function effectiveChart(addon: Pick<Addon, "name" | "chart">, facts: ClusterFacts): Chart | undefined {
  if (!addon.chart) return undefined;
  const usual = defaultVersion(addon, facts);
  const named = releaseKeys.has(addon.name) || addon.chart.local ? undefined : namedVersion(addon.name, facts);
  return { ...addon.chart, version: spelledLike(usual, named?.version) };
}

/** A registry only finds a tag as its project spells it: with a leading v, or without. */
export function spelledLike(usual: string, version: string = usual): string {
  return `${usual.startsWith("v") ? "v" : ""}${plainVersion(version)}`;
}

/** Returns whether a cluster gets a version other than those whose values the catalogue knows. */
export function isOtherVersion(addon: Pick<Addon, "name" | "chart" | "isTested">, facts: ClusterFacts): boolean {
  const { version } = effectiveChart(addon, facts) ?? {};
  const isDefault = defaultsVersions.some((each) => version === defaultVersion(addon, withDefaults(facts, each)));
  return version !== undefined && !(addon.isTested?.(version) ?? isDefault);
}

/** Completes the charts of own add-ons that leave their version to the release. */
export function withOwnVersions(config: ClusterConfig, facts: VersionFacts): ClusterConfig {
  const addons = Object.entries(config.addons).map(([name, entry]) => {
    if (typeof entry !== "object" || !entry.chart?.repository || entry.chart.version) return [name, entry];
    return [name, { ...entry, chart: { ...entry.chart, version: namedVersion(name, facts)?.version } }];
  });
  return { ...config, addons: Object.fromEntries(addons) };
}
