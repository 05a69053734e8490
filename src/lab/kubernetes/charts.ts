import { existsSync, readFileSync } from "node:fs";
import type { Addon, ClusterFacts, Values, Workload } from "../../addons/addon.ts";
import { hasTemplates, readArchive } from "../../addons/charts/archive.ts";
import { valueKeysOf } from "../../addons/charts/value-keys.ts";
import type { HelperChart } from "../../addons/plan/feature-addons.ts";
import { defaultVersion } from "../../addons/versions/chart-version.ts";
import { helperCharts } from "../../addons/versions/helper-charts.ts";
import { providers } from "../../addons/versions/providers.ts";
import { catalogue } from "../../catalogue/index.ts";
import { minorNumber } from "../../config/compatibility.ts";
import { allDefaults } from "../../config/defaults.ts";
import type { Release } from "../../config/index.ts";
import { suggestion } from "../../config/suggest.ts";
import { isRecord } from "../protocol/properties.ts";
import type { KubernetesObject } from "../talos/interface.ts";

/** Data that the lab's Helm needs of a chart. */
type ChartSource = Pick<
  Addon,
  | "name"
  | "chart"
  | "isTested"
  | "namespace"
  | "workloads"
  | "definitions"
  | "definitionsFrom"
  | "valueKeys"
  | "provides"
>;

/** A chart of the lab's Helm, derived from the catalogue. */
export interface LabChart {
  name: string;
  version: string;
  /** Expected pod security level of its namespace; absent for existing namespaces. */
  level?: string;
  workloads(values: Values): Workload[];
  /** Custom resource definitions: `<group>/<version>/<Kind>` with true for namespaced kinds. */
  definitions: Record<string, boolean>;
  /** Workload that registers the definitions; absent if they are in the chart. */
  definitionsFrom?: string;
  /** Whether Orrery has packed it from manifests, which the lab only simulates. @default false */
  isPacked?: boolean;
  /** Objects that Helm has rendered from its real files. @default the lab only simulates the chart */
  rendered?: KubernetesObject[];
}

function helperSource({ chart }: HelperChart): ChartSource {
  return {
    name: chart.name,
    chart,
    namespace: { name: "" },
    valueKeys: valueKeysOf(chart.name),
    workloads: ({ fullnameOverride }) => [{ kind: "Deployment", name: String(fullnameOverride) }],
  };
}

const providerSources: ChartSource[] = providers.map(({ name, chart }) => ({ name, chart, namespace: { name: "" } }));

export const ownNetworkWorkload = "network-plugin";

let ownCharts: readonly ChartSource[] = [];

/** Entries of the catalogue to which a stack file adds something. */
let extendedCharts: readonly ChartSource[] = [];

/** Publishes the charts that stack files name. The lab cannot know their content, so only network plugins have a workload. */
export function publishOwnCharts(charts: readonly ChartSource[]): void {
  const workloads = (): Workload[] => [{ kind: "DaemonSet", name: ownNetworkWorkload, hostNetwork: true }];
  const isInCatalogue = ({ name }: ChartSource): boolean => catalogue().some((entry) => entry.name === name);
  extendedCharts = charts.filter(isInCatalogue);
  ownCharts = charts
    .filter((source) => !isInCatalogue(source))
    .map((source) => (capabilitiesOf(source).includes("cni") ? { ...source, workloads } : source));
}

/** The capabilities of an own add-on do not depend on its cluster. */
function capabilitiesOf({ provides, chart }: ChartSource): string[] {
  const hasMonitors = /^(prometheus-operator-crds|kube-prometheus-stack)$/.test(chart?.name ?? "");
  return [...(provides?.({} as ClusterFacts, {}) ?? []), ...(hasMonitors ? ["crd:monitoring.coreos.com"] : [])];
}

/** Returns the kinds that a chart has according to `manifests` and `provides` in the stack files. */
function declaredKinds(source: ChartSource): Record<string, boolean> {
  const kindsOf = (all: readonly ChartSource[]): [string, boolean][] =>
    all.flatMap((each) => Object.entries(definitionsOf(each)));
  if (!ownCharts.includes(source))
    return Object.fromEntries(kindsOf(extendedCharts.filter(({ name }) => name === source.name)));
  const provided = capabilitiesOf(source);
  return Object.fromEntries(kindsOf(catalogue()).filter(([kind]) => provided.includes(`crd:${kind.split("/")[0]}`)));
}

let otherVersions: ReadonlyMap<string, readonly string[]> = new Map();

/** @param versions by add-on */
export function publishVersions(versions: typeof otherVersions): void {
  otherVersions = versions;
}

/** Returns the versions that the catalogue selects for these releases, with all of its defaults, the newest first. */
export function defaultVersions(source: ChartSource, releases: readonly Release[]): string[] {
  if (!source.chart) return [];
  const relevant = typeof source.chart.version === "function" ? releases : [{}];
  const versions = allDefaults
    .toReversed()
    .flatMap((defaults) =>
      relevant.map((release) => defaultVersion(source, { release: { ...release, defaults } } as ClusterFacts)),
    );
  return [...new Set(versions)];
}

/** Returns all versions of a chart in its repository. */
export function versionsOf(source: ChartSource, releases: readonly Release[] = []): string[] {
  return [...new Set([...defaultVersions(source, releases), ...(otherVersions.get(source.name) ?? [])])];
}

/** All charts of the lab: the catalogue's, the helpers of features, and those of the stack files. */
export function chartSources(): ChartSource[] {
  return [...catalogue(), ...helperCharts().map(helperSource), ...providerSources, ...ownCharts];
}

/** @throws Error with Helm's message if the chart or version does not exist in the repository: `https://`, `oci://` */
export function findChart(name: string, version = "", repository = ""): LabChart {
  const published = chartSources().filter(
    ({ chart }) => chart?.name === name && withoutSlash(chart.repository) === withoutSlash(repository),
  );
  const addon = published.find((source) => versionsOf(source).includes(version)) ?? published[0];
  const known = addon?.chart?.version;
  // The release decides the version, so the lab accepts every valid version number.
  const isSelected = typeof known !== "string" && /^v?\d+\.\d+\.\d+$/.test(version);
  if (addon && (isSelected || versionsOf(addon).includes(version))) return labChart(addon, name, version);
  const [, registry] = repository.split("oci://");
  throw new Error(
    registry
      ? `failed to perform "FetchReference" on source: ${registry}/${name}:${version}: not found`
      : `chart "${name}" version "${version}" not found in ${repository} repository`,
  );
}

/**
 * Reads the archive of a chart in the folder where the provider runs. Source: pulumi-kubernetes v4.32.0,
 * provider/pkg/provider/helm_release.go, locateChart; helm v3.18.6, pkg/chart/loader/archive.go.
 */
export function readChart({ chart: path, version }: { chart: string; version?: string }): LabChart {
  if (!existsSync(path)) throw new Error(`failed to download "${path}"${version ? ` at version "${version}"` : ""}`);
  const about = readArchive(readFileSync(path));
  if (!about) throw new Error(`file "${path}" does not appear to be a gzipped archive of a chart`);
  const source = chartSources().find(
    (each) =>
      each.chart?.name === about.name &&
      (typeof each.chart.version !== "string" || versionsOf(each).includes(about.version)),
  );
  // The chart of a user's own `Release` is in no stack file.
  if (!source && hasTemplates(readFileSync(path))) {
    return labChart({ name: about.name, namespace: { name: "" } }, about.name, about.version);
  }
  if (!source) throw new Error(`the lab has no chart "${about.name}" version "${about.version}"`);
  return labChart(source, about.name, about.version);
}

function labChart(source: ChartSource, name: string, version: string): LabChart {
  const { workloads = () => [], definitionsFrom, namespace } = source;
  // Another add-on can set the level of the namespace.
  const level = [source, ...catalogue()].find(
    (entry) => entry.namespace.name === namespace.name && entry.namespace.podSecurity,
  )?.namespace.podSecurity;
  // The standard channel has this kind from 1.5 on.
  const hasTlsRoute = name === "gateway-api" && minorNumber(version) >= 5;
  const definitions = {
    ...definitionsOf(source),
    ...declaredKinds(source),
    ...(name === "rook-ceph" && { "csi.ceph.io/v1/Driver": true }),
    ...(hasTlsRoute && { "gateway.networking.k8s.io/v1/TLSRoute": true }),
  };
  return {
    name,
    version,
    level,
    workloads,
    definitions,
    definitionsFrom,
    ...(source.chart?.manifests && { isPacked: true }),
  };
}

/** Returns top-level values that a chart does not support. Helm would ignore them silently. */
export function unknownValues(chart: string, values: Values): string[] {
  const known = chartSources().find((entry) => entry.chart?.name === chart)?.valueKeys ?? Object.keys(values);
  return Object.keys(values)
    .filter((key) => !known.includes(key))
    .map((key) => [`chart ${chart} has no value "${key}"`, suggestion(key, known)].filter(Boolean).join("; "));
}

/** Returns the names of existing Secrets in values: `existingSecret`, `clusterAPIKubeconfigSecret`, at all levels. */
export function expectedSecrets(values: unknown): string[] {
  if (Array.isArray(values)) return values.flatMap(expectedSecrets);
  if (!isRecord(values)) return [];
  return Object.entries(values).flatMap(([key, value]) =>
    /^(existing\w*|clusterAPIKubeconfig)Secret$/.test(key) && typeof value === "string" && value !== ""
      ? [value]
      : expectedSecrets(value),
  );
}

/** Returns the kinds of a chart: `<group>/<version>/<Kind>` with true for namespaced kinds. */
export function definitionsOf({ definitions = {} }: Pick<Addon, "definitions">): Record<string, boolean> {
  return Object.fromEntries(
    Object.entries(definitions).flatMap(([apiVersion, { namespaced = [], clusterWide = [] }]) => [
      ...namespaced.map((kind) => [`${apiVersion}/${kind}`, true] as const),
      ...clusterWide.map((kind) => [`${apiVersion}/${kind}`, false] as const),
    ]),
  );
}

function withoutSlash(url: string): string {
  return url.replace(/\/$/, "");
}
