/**
 * Decides the version of a chart, and says where it comes from. A release is a named set of versions in
 * `orrery:shared`. The defaults are Orrery's numbered sets of chart and image versions, such as v1.4. Pure functions.
 */

import { plainVersion } from "../../config/addons.ts";
import { allDefaults } from "../../config/defaults.ts";
import type { ClusterConfig, Release } from "../../config/index.ts";
import { withDefaults } from "../../model/defaults/defaults.ts";
import type { Addon, Chart, ClusterFacts, Versioned } from "../addon.ts";
import { hasAddonFile } from "../plan/addon-folder.ts";
import { sourceVersion, versionInDefaults } from "./default-versions.ts";
import { keptVersion } from "./earlier-versions.compat.ts";
import { type NamedVersion, namedVersion, releaseKeys, type VersionFacts } from "./named-version.ts";

export type VersionsByAddon = Readonly<Record<string, string>>;

export interface SelectedVersion extends Omit<NamedVersion, "source"> {
  /** `file` is the site's file of the add-on, and `kept` a version that Orrery 1.3 or earlier deployed. */
  source: NamedVersion["source"] | "file" | "kept" | "defaults";
}

/**
 * Returns the version that a cluster gets; empty for an add-on without a chart. The first of these applies:
 *
 * 1. `cluster`: `addons.<name>.chart.version`;
 * 2. `held`: the deployed version, while the new version waits for another cluster to run it first;
 * 3. `release`: its `charts`, `cilium` or `gatewayApi`;
 * 4. `file`: the site's file of the add-on;
 * 5. `kept`: the deployed version of a cluster from before versioned defaults;
 * 6. `defaults`: those that `defaultsOf` returns.
 */
export function selectVersion(addon: Versioned, facts: ClusterFacts): SelectedVersion {
  const usual = unnamedVersion(addon, facts);
  const named = addon.chart?.local ? undefined : namedVersion(addon.name, facts);
  if (!named) return usual;
  const version = spelledLike(usual.version, named.version);
  // The Cilium and Gateway API add-ons read the named version themselves. If they select a different version, theirs
  // applies.
  return releaseKeys.has(addon.name) && version !== usual.version ? usual : { ...named, version };
}

function unnamedVersion(addon: Versioned, facts: ClusterFacts): SelectedVersion {
  const { name } = addon;
  if (hasAddonFile(name) || addon.chart?.local)
    return { source: "file", addon: name, version: sourceVersion(addon, facts) };
  const version = releaseKeys.has(name) ? sourceVersion(addon, facts) : versionInDefaults(addon, facts);
  const kept = keptVersion(name, version, facts);
  return { source: kept ? "kept" : "defaults", addon: name, version: kept ?? version };
}

/** Returns the version that an add-on gets if no stack file names a version; empty if it has no chart. */
export function defaultVersion(addon: Versioned, facts: ClusterFacts): string {
  return unnamedVersion(addon, facts).version;
}

/** Returns the version of its chart that a cluster gets, for an add-on whose values depend on it. */
export function chartVersionOf(name: string, chart: Addon["chart"], facts: ClusterFacts): string {
  return effectiveChart({ name, chart }, facts)?.version ?? "";
}

/** Returns the chart that a cluster gets for an add-on. */
export function effectiveChart(addon: Versioned, facts: ClusterFacts): Chart | undefined {
  return addon.chart && { ...addon.chart, version: selectVersion(addon, facts).version };
}

/**
 * Adds or removes a leading v to match `usual`. A registry only finds a tag as its project spells it: with a leading v,
 * or without.
 */
export function spelledLike(usual: string, version: string = usual): string {
  return `${usual.startsWith("v") ? "v" : ""}${plainVersion(version)}`;
}

/** Returns whether a cluster gets a version other than those whose values the catalogue knows. */
export function isOtherVersion(addon: Pick<Addon, "name" | "chart" | "isTested">, facts: ClusterFacts): boolean {
  const { version } = effectiveChart(addon, facts) ?? {};
  const isDefault = allDefaults.some((each) => version === defaultVersion(addon, withDefaults(facts, each)));
  return version !== undefined && !(addon.isTested?.(version) ?? isDefault);
}

/** Returns the versions in `addons.<name>.chart.version`. */
export function overridesOf({ addons }: Pick<ClusterConfig, "addons">): VersionsByAddon {
  return Object.fromEntries(
    Object.entries(addons).flatMap(([name, entry]) =>
      typeof entry === "object" && entry.chart?.version ? [[name, entry.chart.version]] : [],
    ),
  );
}

/**
 * Returns the release with the Cilium version that one cluster overrides, because that version also decides the order
 * of the cluster's upgrades.
 */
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

/** Fills in the chart versions of custom add-ons that take their version from the release. */
export function withOwnVersions(config: ClusterConfig, facts: VersionFacts): ClusterConfig {
  const addons = Object.entries(config.addons).map(([name, entry]) => {
    if (typeof entry !== "object" || !entry.chart?.repository || entry.chart.version) return [name, entry];
    return [name, { ...entry, chart: { ...entry.chart, version: namedVersion(name, facts)?.version } }];
  });
  return { ...config, addons: Object.fromEntries(addons) };
}
