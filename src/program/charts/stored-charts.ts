/** Reads the versions of charts from a state or from rendered files, and records when they change. */

import { chartVersionIn } from "../../addons/delivery/release-inputs.ts";
import { helperNamed } from "../../addons/versions/helper-charts.ts";
import { operatorAddon, providerChart } from "../../addons/versions/providers.ts";
import { versionGroup } from "../../addons/versions/upgrade-rules.ts";
import { plainVersion } from "../../config/addons.ts";
import type { Release } from "../../config/shared.ts";
import type { Deployed, KubernetesObject } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import { type ChartId, chartKey, type PlannedChart } from "./planned-charts.ts";
import { earlierProviders } from "./providers.compat.ts";

/** Looks up the deployed version of a chart; undefined if it is not deployed. */
export type VersionOf = (chart: ChartId) => string | undefined;

/**
 * Returns a lookup of the chart versions that objects name.
 * @param objects of Kubernetes, and outputs of Helm releases
 */
export function versionsIn(objects: readonly Partial<KubernetesObject>[]): VersionOf {
  const versions = new Map<unknown, string>();
  for (const object of objects) {
    const provider = providerChart(object);
    if (provider) versions.set(provider.name, provider.version);
    const version = chartVersionIn(object);
    if (version) versions.set(object.metadata?.name ?? object.name, version);
  }
  return ({ addon, cluster }) => {
    if (cluster === undefined) return versions.get(addon);
    const helper = helperNamed(addon);
    if (helper) return versions.get(helper.releaseName(cluster));
    return versions.get(`${cluster}-${addon}`) ?? versions.get(`downstream-${addon}`);
  };
}

/** Returns the versions of the last successful `up`, for the cluster's own add-ons. */
export function finishedCharts({ outputs }: Deployed): VersionOf {
  const addons = (outputs?.().addons ?? []) as { name: string; version: string }[];
  const hasOperator = addons.some(({ name }) => name === operatorAddon);
  const providers = new Map(
    Object.entries<string>(
      hasOperator ? ((outputs?.().clusterApiProviders as Record<string, string>) ?? earlierProviders) : {},
    ),
  );
  return (chart) => addons.find(({ name }) => name === chartKey(chart))?.version || providers.get(chartKey(chart));
}

/**
 * Returns the chart versions in the state's resources. Add-ons that only Git manages have no such resource, so their
 * versions come from the stack outputs.
 */
export function storedCharts(deployed: Deployed): VersionOf {
  const [own, downstream] = [types.platformAddons, types.downstreamClusters].map((component) =>
    versionsIn(deployed.resources.within(component).objects()),
  );
  const finished = finishedCharts(deployed);
  return (chart) => (chart.cluster === undefined ? own : downstream)?.(chart) ?? finished(chart);
}

/**
 * Returns versions for the charts that only the `next` release in `Pulumi.shared.yaml` pins, while a cluster still
 * waits on the `current` one. Otherwise, a user-defined add-on would have no version, and a new built-in add-on would
 * get its default version, from which it may be unable to downgrade.
 */
export function newlyNamedCharts(
  current: Release,
  next: Release | undefined,
  deployed: Deployed,
): Record<string, string> {
  const stored = storedCharts(deployed);
  const entries = Object.entries(next?.charts ?? {}).flatMap(([name, version]) => {
    const group = versionGroup(name);
    if (group.some((addon) => current.charts?.[addon])) return [];
    return [[name, group.map((addon) => stored({ addon })).find(Boolean) ?? version]];
  });
  return Object.fromEntries(entries);
}

interface ChartChange {
  /** Absent for an add-on that was added. */
  from?: string;
  version: string;
  since: string;
}

/**
 * Returns the last change of each chart, by its key. A chart without an entry has run at least as long as the release.
 */
export function recordedChanges({ outputs }: Deployed): Map<string, ChartChange> {
  return new Map(Object.entries((outputs?.().chartChanges ?? {}) as Record<string, ChartChange>));
}

/** Returns the output `chartChanges`; undefined if no chart has changed since the first `up`. */
export function chartChanges(
  charts: readonly PlannedChart[],
  deployed: Deployed,
  now: string,
): Record<string, ChartChange> | undefined {
  if (!deployed.outputs) return undefined;
  const [stored, finished, recorded] = [storedCharts(deployed), finishedCharts(deployed), recordedChanges(deployed)];
  const entries = charts.flatMap((each): [string, ChartChange][] => {
    const [key, { version }] = [chartKey(each), each.chart];
    const last = recorded.get(key);
    // Check all three sources: a failed `up` only updates the resource, and `up --target` may only update the outputs.
    const from = [stored(each), finished(each), last?.version].find((other) => other && !isSameVersion(other, version));
    const isNew = each.cluster === undefined && finished(each) === undefined;
    if (from || isNew) return [[key, { ...(from ? { from } : {}), version, since: now }]];
    return last ? [[key, last]] : [];
  });
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

export function isSameVersion(one: string | undefined, other: string): boolean {
  return one !== undefined && plainVersion(one) === plainVersion(other);
}

/** A chart whose deployed version differs from the planned one. */
export type ChangedChart = PlannedChart & { from: string };

export function changedCharts(charts: readonly PlannedChart[], versionOf: VersionOf): ChangedChart[] {
  return charts.flatMap((each) => {
    const from = versionOf(each);
    return from === undefined || isSameVersion(from, each.chart.version) ? [] : { ...each, from };
  });
}
