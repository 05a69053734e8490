/** Lists the versioned components in a cluster's plan, and where the stack files set their versions. Pure functions. */

import type { Chart, PlannedAddons } from "../../addons/addon.ts";
import { effectiveChart, type SelectedVersion } from "../../addons/versions/chart-version.ts";
import { namedVersion, releaseKeys } from "../../addons/versions/named-version.ts";
import { plannedProviders } from "../../addons/versions/providers.ts";
import { entryOf, versionGroup } from "../../addons/versions/upgrade-rules.ts";
import { compareVersions } from "../../config/compatibility.ts";
import type { ClusterFacts } from "../../model/facts.ts";
import { chartKey, plannedCharts, writtenVersions } from "../../program/charts/planned-charts.ts";
import { sharedStack } from "../../program/names.ts";
import { helperAsAddon, type ManagedCluster } from "../../program/plan/managed-cluster.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";

/** Keys of one stack file that have the same version. They may not exist yet. */
export interface Place {
  stack: string;
  /** Below `orrery:shared` or `orrery:cluster`. */
  paths: string[][];
}

/** Talos, Kubernetes or a chart in one cluster. */
export interface Part {
  /** Unique in the site. */
  id: string;
  stack: string;
  /** @default the stack's own cluster */
  downstream?: string;
  /** `talos`, `kubernetes`, or the name of an add-on. */
  name: string;
  version: string;
  chart?: Chart;
  /** Version of the chart in the newest defaults. Absent for Talos and Kubernetes. */
  newest?: string;
  /** The place that decides the version. */
  origin: SelectedVersion["source"];
  facts: ClusterFacts;
  /** All add-ons of its cluster. */
  addons: PlannedAddons;
  /** Version of the cluster that it is installed in. */
  kubernetes: string;
  place: Place;
  /** Whether the cluster overrides its release with a version that is not newer. */
  isHeldBack: boolean;
}

export function partsOf(stack: string, plan: ClusterPlan): Part[] {
  const ofManaged = (plan.managed ?? []).flatMap((cluster) => {
    const helpers = cluster.helpers.map(helperAsAddon);
    const { kubernetes } = plan.facts.release;
    return partsOfCluster(stack, plan, cluster.facts, [...cluster.addons, ...helpers], cluster).map((part) =>
      helpers.some(({ name }) => name === part.name) ? { ...part, kubernetes } : part,
    );
  });
  const own = partsOfCluster(stack, plan, plan.facts, [...plan.addons, ...plannedProviders(plan.addons)]);
  const charts = new Map(plannedCharts(plan).map((each) => [chartKey(each), each]));
  return [...own, ...ofManaged].map((part) => {
    const planned = part.chart && charts.get(chartKey({ addon: part.name, cluster: part.downstream }));
    return { ...part, newest: planned?.newest, origin: planned?.source ?? (part.chart ? "file" : "release") };
  });
}

function partsOfCluster(
  stack: string,
  { config, shared }: ClusterPlan,
  facts: ClusterFacts,
  addons: PlannedAddons,
  managed?: ManagedCluster,
): Omit<Part, "origin">[] {
  const downstream = managed?.name;
  const release = shared.releases[facts.releaseName] ?? facts.release;
  const common = { stack, downstream, facts, addons, kubernetes: release.kubernetes };
  const inRelease = (...paths: string[][]): Place => ({
    stack: sharedStack,
    paths: paths.map((path) => ["releases", facts.releaseName, ...path]),
  });

  function placeOf(name: string): Place {
    const group = versionGroup(name);
    const written = writtenVersions(config, group, managed);
    if (written) return { stack, paths: written.paths };
    const key = releaseKeys.get(name);
    if (key) return inRelease([key]);
    const named = group.filter((each) => release.charts?.[each]);
    return inRelease(...(named.length > 0 ? named : group.slice(0, 1)).map((each) => ["charts", each]));
  }

  const system = (["talos", "kubernetes"] as const).map((name) => ({
    name,
    version: release[name],
    place: inRelease([name]),
    isHeldBack: false,
  }));
  const charts = addons.flatMap(({ name, chart }) => {
    if (!chart) return [];
    const place = placeOf(name);
    const usual = place.stack === stack ? versionWith(name, { ...facts, release, charts: undefined }) : undefined;
    const isHeldBack = usual !== undefined && compareVersions(chart.version, usual) <= 0;
    return { name, version: chart.version, chart, place, isHeldBack };
  });
  return [...system, ...charts].map((part) => ({
    ...common,
    ...part,
    id: [stack, downstream, part.name, "chart" in part].join(),
  }));
}

function versionWith(name: string, facts: ClusterFacts): string | undefined {
  const addon = entryOf(name);
  return (addon ? effectiveChart(addon, facts) : namedVersion(name, facts))?.version;
}
