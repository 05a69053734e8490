/** Plans the catalogue check: each chart with all values that clusters set. */

import type { Addon, AddonPlan, Chart, DeliveryName, PodSecurity, Values, Workload } from "../../src/addons/addon.ts";
import { valueKeysOf } from "../../src/addons/charts/value-keys.ts";
import { planAddons } from "../../src/addons/plan/addon-plan.ts";
import { helperNamed } from "../../src/addons/versions/helper-charts.ts";
import { catalogue } from "../../src/catalogue/index.ts";
import { isIpv6First } from "../../src/catalogue/spegel.ts";
import type { Release } from "../../src/config/index.ts";
import type { HelperRelease } from "../../src/program/plan/managed-cluster.ts";
import type { ClusterPlan } from "../../src/program/plan/plan.ts";
import { firstsOf, type NamedCluster } from "./sample-clusters.ts";
import { variations } from "./variations.ts";

/** The chart of an add-on, with the values to check. */
export interface PlannedChart {
  /** Name of the add-on and of its release. */
  entry: string;
  chart: Chart;
  namespace: string;
  /** Pod security level of the namespace. @default another object sets it */
  podSecurity?: PodSecurity | undefined;
  /** Top-level keys of the chart that the add-on lists. @default not listed */
  valueKeys?: readonly string[] | undefined;
  /** True if the release decides the version, so that the list has the keys of all versions. @default false */
  followsRelease?: boolean | undefined;
  /** Input for rendering, once for all clusters with the same values, and the workloads that the add-on lists. */
  uses: {
    clusters: string[];
    kubernetes: string;
    values: Values;
    workloads?: Workload[] | undefined;
    isIpv6First?: boolean;
    /** APIs of another add-on, for which a chart can render more objects. @default none */
    apiVersions?: string[];
  }[];
}

/** A chart in one cluster. */
type Used = Omit<PlannedChart, "uses"> & Pick<PlannedChart["uses"][number], "values" | "workloads">;

/** Returns the add-ons with these names, or all of them without any. */
export function entriesOf(wanted: readonly string[]): readonly Addon[] {
  return catalogue().filter(({ name }) => wanted.length === 0 || wanted.includes(name));
}

/** An add-on in a cluster with certain settings. */
export interface Case {
  cluster: ClusterPlan;
  entry: Addon;
  /** Name of the case in messages. */
  title: string;
  /** @default those of the cluster, or the add-on's example if it is disabled */
  settings?: unknown;
  /** Another enabled add-on. @default those of the cluster */
  beside?: Addon;
}

/**
 * Returns each add-on in each cluster. For one cluster per Kubernetes version, also with each variation of its
 * settings, and with each add-on that changes its values.
 * @param others additional clusters without a stack file
 */
export function casesOf(
  plans: readonly ClusterPlan[],
  entries: readonly Addon[],
  others: readonly NamedCluster[] = [],
): Case[] {
  const firsts = firstsOf(plans);
  return entries.flatMap((entry) => [
    ...plans.map((cluster) => ({ cluster, entry, title: cluster.facts.name })),
    ...others.map((other) => ({ ...other, entry })),
    ...(variations[entry.name] ?? []).flatMap((settings) =>
      firsts.map((cluster) => ({ cluster, entry, title: `${cluster.facts.name} with other settings`, settings })),
    ),
    ...firsts.flatMap((cluster) =>
      addonsWithValuesFor(entry, cluster).map((beside) => ({
        cluster,
        entry,
        title: `${cluster.facts.name} with ${beside.name}`,
        beside,
      })),
    ),
  ]);
}

/** Returns each chart beside Prometheus, because some charts only render their monitors there. */
export function monitoredCases(plans: readonly ClusterPlan[], entries: readonly Addon[]): Case[] {
  const [cluster] = plans;
  const [beside] = entriesOf(["kube-prometheus-stack"]);
  if (!cluster || !beside) return [];
  const title = `${cluster.facts.name} with ${beside.name}`;
  return entries.filter((entry) => entry.chart && entry !== beside).map((entry) => ({ cluster, entry, title, beside }));
}

/** Returns the add-ons that set values of another one. */
function addonsWithValuesFor({ name }: Addon, { facts }: ClusterPlan): Addon[] {
  return catalogue().filter(({ valuesOfOthers, settings, example }) => {
    if (!valuesOfOthers) return false;
    return name in valuesOfOthers(facts, settings.parse(example ?? {}));
  });
}

/**
 * Plans the add-on of a case.
 * @param delivery @default that of the cluster
 */
export function planOf({ cluster, entry, settings, beside }: Case, delivery?: DeliveryName): AddonPlan | undefined {
  const { config, facts } = cluster;
  const selection = {
    ...configurationOf(entry, cluster),
    ...(settings ? { settings } : {}),
    ...(delivery ? { delivery } : {}),
  };
  // Problems of the selection do not matter: only this add-on is checked.
  const addons = {
    ...config.addons,
    ...(beside ? { [beside.name]: configurationOf(beside, cluster) } : {}),
    [entry.name]: selection,
  };
  return planAddons({ ...config, addons } as typeof config, facts).addons.find(({ name }) => name === entry.name);
}

/** Returns the settings of a case, with their defaults. */
export function settingsOf({ entry, cluster, settings }: Case): unknown {
  return entry.settings.parse(settings ?? configurationOf(entry, cluster).settings ?? {});
}

/** Returns the configuration of an add-on in a cluster, or its example if it is disabled. */
function configurationOf({ name, example }: Addon, { config }: ClusterPlan): { settings?: unknown } {
  const configured = config.addons[name] || (example ? { settings: example } : {});
  return configured === true ? {} : configured;
}

/**
 * Returns the charts of all cases.
 * @param makers management clusters, whose charts for managed clusters are added
 */
export function plannedCharts(cases: readonly Case[], makers: readonly NamedCluster[] = []): PlannedChart[] {
  const charts = new Map<string, PlannedChart>();
  for (const one of cases) {
    const plan = planOf(one);
    const { facts } = one.cluster;
    if (plan) add(charts, usedBy(plan), facts.release, one.title, isIpv6First(facts), apiVersionsOf(one.beside));
  }
  for (const { cluster, title } of makers) {
    const { facts, managed = [] } = cluster;
    add(
      charts,
      managed.flatMap(({ helpers }) => helpers.map(usedByHelper)),
      facts.release,
      title,
    );
    for (const each of managed)
      add(charts, each.addons.flatMap(usedBy), each.facts.release, `${title}, cluster ${each.name}`);
  }
  return [...charts.values()];
}

/** Returns the custom resources of an add-on in the format of Helm's `.Capabilities.APIVersions`. */
function apiVersionsOf(addon: Addon | undefined): string[] {
  return Object.entries(addon?.definitions ?? {}).flatMap(([version, { namespaced = [], clusterWide = [] }]) => [
    version,
    ...[...namespaced, ...clusterWide].map((kind) => `${version}/${kind}`),
  ]);
}

/** Returns the chart of a helper, in its default version. */
function usedByHelper({ chart: planned, namespace, values }: HelperRelease): Used {
  const chart = helperNamed(planned.name)?.chart ?? planned;
  return { entry: chart.name, chart, valueKeys: valueKeysOf(chart.name), namespace, values };
}

/** Returns the chart of an add-on; empty without one. */
function usedBy(plan: AddonPlan): Used[] {
  const { name: entry, chart, values, workloads } = plan;
  if (!chart) return [];
  const { name: namespace, podSecurity } = plan.namespace;
  const { valueKeys, chart: listed } = catalogue().find(({ name }) => name === entry) ?? {};
  const followsRelease = typeof listed?.version === "function";
  return [{ entry, chart, namespace, podSecurity, valueKeys, followsRelease, values, workloads }];
}

function add(
  charts: Map<string, PlannedChart>,
  all: readonly Used[],
  { kubernetes }: Release,
  title: string,
  isIpv6First = false,
  apiVersions: string[] = [],
): void {
  for (const { values, workloads, ...about } of all) {
    const key = `${about.entry} ${about.chart.version}`;
    const planned: PlannedChart = charts.get(key) ?? { ...about, uses: [] };
    charts.set(key, planned);
    const text = JSON.stringify([kubernetes, values, apiVersions]);
    const same = planned.uses.find((use) => JSON.stringify([use.kubernetes, use.values, use.apiVersions]) === text);
    const use: PlannedChart["uses"][number] = same ?? { clusters: [], kubernetes, values, workloads, apiVersions };
    if (!same) planned.uses.push(use);
    use.clusters.push(title);
    if (isIpv6First) use.isIpv6First = true;
  }
}
