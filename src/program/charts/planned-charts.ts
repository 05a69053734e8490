/** Lists the charts of a cluster and of its downstream ("managed") clusters, with the origin of each version. */

import type {
  Addon,
  AddonPlan,
  BreakingVersions,
  Chart,
  ClusterFacts,
  KubernetesObject,
  PlannedAddons,
  Values,
} from "../../addons/addon.ts";
import { mergeAddons } from "../../addons/merge.ts";
import {
  defaultVersion,
  isOtherVersion,
  type SelectedVersion,
  selectVersion,
} from "../../addons/versions/chart-version.ts";
import { helperCharts } from "../../addons/versions/helper-charts.ts";
import { breaksOf } from "../../addons/versions/limits.ts";
import { releaseKeys } from "../../addons/versions/named-version.ts";
import {
  installingAddon,
  plannedProviders,
  providerEntry,
  providerNamed,
  providers,
} from "../../addons/versions/providers.ts";
import { versionGroup } from "../../addons/versions/upgrade-rules.ts";
import { catalogue } from "../../catalogue/index.ts";
import { type Defaults, newestDefaults } from "../../config/defaults.ts";
import { type ClusterConfig, pathOf, stackFileName } from "../../config/index.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { defaultsOf, withDefaults } from "../../model/defaults/defaults.ts";
import { sharedStack } from "../names.ts";
import { helperAsAddon, type ManagedCluster } from "../plan/managed-cluster.ts";

export interface ChartId {
  addon: string;
  /** Name of the managed cluster. @default the stack's own cluster */
  cluster?: string;
}

export interface PlannedChart extends ChartId {
  chart: Chart;
  values: Values;
  releaseName: string;
  source: SelectedVersion["source"];
  /** The numbered set of chart and image versions that the chart's cluster uses. */
  defaults: Defaults;
  /** Whether the version depends on the cluster's release in `Pulumi.shared.yaml`. */
  followsRelease: boolean;
  /** Whether the version is untested, according to Orrery's catalogue or the custom add-on's file. */
  isUntested: boolean;
  /** The version that the chart gets if no stack file names one. */
  usual: string;
  /** The version in the newest defaults. */
  newest: string;
  /**
   * Path of its `chart` below `orrery:cluster`. Absent for helper charts and Cluster API providers, whose versions can
   * only be set in `Pulumi.shared.yaml`.
   */
  clusterPath?: string;
  /** Path of its version below `orrery:shared`. */
  releasePath: string;
  allowFrom: string[];
  /** Kubernetes version of the chart's cluster. */
  kubernetes: string;
  /** Why the version does not work in its cluster, unless the stack file allows it. */
  breaks: BreakingVersions[];
}

export interface ChartsPlan {
  facts: ClusterFacts;
  config: ClusterConfig;
  addons: readonly AddonPlan[];
  /** @default none */
  managed?: readonly ManagedCluster[];
}

/** Returns `cert-manager`, or `media/cert-manager` in a managed cluster. */
export function chartKey({ addon, cluster }: ChartId): string {
  return cluster === undefined ? addon : `${cluster}/${addon}`;
}

/** Returns the managed cluster with a name; undefined for the stack's own cluster, which has none. */
export function managedNamed(
  { managed }: Pick<ChartsPlan, "managed">,
  cluster: string | undefined,
): ManagedCluster | undefined {
  return managed?.find(({ name }) => name === cluster);
}

/** Returns the objects that deliver the add-ons of all managed clusters. */
export function deliveringObjects({ managed = [] }: Pick<ChartsPlan, "managed">): KubernetesObject[] {
  return [...new Set(managed.map(({ deliveredBy }) => deliveredBy))].flat();
}

/** Returns the edit for another chart version: `releases.stable.charts.flux to 2.18.3 in Pulumi.shared.yaml`. */
export function versionEdit({ source, clusterPath, releasePath }: PlannedChart, version: string): string {
  return source === "cluster"
    ? `${clusterPath}.version to ${version}`
    : `${releasePath} to ${version} in ${stackFileName(sharedStack)}`;
}

/**
 * Returns where a stack file sets the chart versions of add-ons; undefined if it sets none.
 * @param cluster @default the stack's own cluster
 * @returns the keys above `addons`, and the whole path of each version there
 */
export function writtenVersions(
  config: ClusterConfig,
  addons: readonly string[],
  cluster?: ManagedCluster,
): { parent: string[]; paths: string[][] } | undefined {
  for (const parent of cluster?.settingsKeys ?? [[]]) {
    const paths = addons
      .map((each) => [...parent, "addons", each, "chart", "version"])
      .filter((path) => valueAt(config, path));
    if (paths.length > 0) return { parent, paths };
  }
  return undefined;
}

/** Returns the planned charts, except local ones from the site's folders, which have no versions to choose from. */
export function plannedCharts({ facts, config, addons, managed = [] }: ChartsPlan): PlannedChart[] {
  const own = { facts, configured: config.addons };
  return [
    ...chartsAt({ ...own, keysOf: () => [] }, addons, catalogue()),
    ...chartsAt(own, plannedProviders(addons), providers.map(providerEntry)),
    ...managed.flatMap((cluster) => chartsOfManaged(cluster, config)),
  ];
}

function chartsOfManaged(cluster: ManagedCluster, config: ClusterConfig): PlannedChart[] {
  const { name, facts, addons, helpers, settingsKeys } = cluster;
  const configured = settingsKeys
    .map((keys) => (valueAt(config, [...keys, "addons"]) ?? {}) as ClusterConfig["addons"])
    .reduceRight((common, own) => mergeAddons(common, own));
  const keysOf = (addon: string): string[] => writtenVersions(config, [addon], cluster)?.parent ?? settingsKeys[0];
  const helperEntries = helperCharts().map(({ chart }) => ({ name: chart.name, chart }));
  return [
    ...chartsAt({ facts, configured, keysOf }, addons, catalogue()),
    ...chartsAt({ facts, configured }, helpers.map(helperAsAddon), helperEntries),
  ].map((chart) => ({ ...chart, cluster: name }));
}

interface Place {
  facts: ClusterFacts;
  configured: ClusterConfig["addons"];
  /** Returns the keys above `addons`. */
  keysOf?: (addon: string) => string[];
}

function chartsAt(
  { facts, configured, keysOf }: Place,
  addons: PlannedAddons,
  entries: readonly Pick<Addon, "name" | "chart" | "isTested" | "breakingVersions">[],
): PlannedChart[] {
  return addons.flatMap(({ name, chart, values }): PlannedChart | [] => {
    if (!chart || chart.local) return [];
    const entry = entries.find((each) => each.name === name);
    const { source, addon: written } = selectVersion(entry ?? { name, chart }, facts);
    const key = releaseKeys.get(name);
    const ofGroup = (setting: string): unknown[] =>
      versionGroup(name).map((addon) => valueAt(configured, [installingAddon(addon), "chart", setting]));
    return {
      ...{ addon: name, chart, values, source, releaseName: facts.releaseName, defaults: defaultsOf(facts) },
      followsRelease: source === "release" || (typeof entry?.chart?.version === "function" && !providerNamed(name)),
      isUntested: entry !== undefined && isOtherVersion(entry, facts),
      usual: entry ? defaultVersion(entry, facts) : chart.version,
      newest: entry ? defaultVersion(entry, withDefaults(facts, newestDefaults)) : chart.version,
      clusterPath: keysOf && pathOf([...keysOf(written), "addons", written, "chart"]),
      releasePath: pathOf(["releases", facts.releaseName, ...(key ? [key] : ["charts", written])]),
      allowFrom: ofGroup("allowFrom").filter((version) => typeof version === "string"),
      kubernetes: facts.release.kubernetes,
      breaks:
        entry && !ofGroup("allowBreaking").includes(true) ? breaksOf(entry, chart.version, addons, facts.release) : [],
    };
  });
}

/** Returns one chart from each group of charts that share a version, for each cluster. */
export function oneOfEachGroup<T extends ChartId>(charts: readonly T[]): T[] {
  const groups = Map.groupBy(charts, ({ addon, cluster }) => `${cluster} ${versionGroup(addon)}`);
  return [...groups.values()].flatMap((group) => group.slice(0, 1));
}
