/**
 * The providers of Cluster API. A release in `orrery:shared` sets their versions in `charts`, and their upgrades are
 * handled like those of charts.
 */

import { compareVersions } from "../../config/compatibility.ts";
import type { ClusterConfig, SharedConfig } from "../../config/index.ts";
import { valueAt } from "../../config/schema-tree.ts";
import {
  type Chart,
  type ClusterFacts,
  chartVersionBy,
  type KubernetesObject,
  type PlannedAddons,
  type Versioned,
} from "../addon.ts";

export const operatorAddon = "cluster-api-operator";
export const operatorApi = "operator.cluster.x-k8s.io/v1alpha2";
export const coreProvider = "cluster-api";
export const bootstrapProvider = "cluster-api-bootstrap-talos";

const roles = {
  CoreProvider: "core",
  BootstrapProvider: "bootstrap",
  ControlPlaneProvider: "control-plane",
  IPAMProvider: "ipam",
  InfrastructureProvider: "infrastructure",
} as const;

export interface Provider {
  /** Its key in `charts`. */
  name: string;
  kind: keyof typeof roles;
  objectName: string;
  /** Its release on GitHub, in the default version. */
  chart: Chart;
}

function provider(kind: Provider["kind"], objectName: string, version: string, project: string): Provider {
  const name = kind === "CoreProvider" ? coreProvider : `${coreProvider}-${roles[kind]}-${objectName}`;
  const manifests = { file: `${roles[kind]}-components.yaml`, folder: "" };
  return { name, kind, objectName, chart: { name, repository: `https://github.com/${project}`, version, manifests } };
}

export const commonProviders: readonly Provider[] = [
  provider("CoreProvider", "cluster-api", "v1.14.5", "kubernetes-sigs/cluster-api"),
  provider("BootstrapProvider", "talos", "v0.6.12", "siderolabs/cluster-api-bootstrap-provider-talos"),
  provider("ControlPlaneProvider", "talos", "v0.5.13", "siderolabs/cluster-api-control-plane-provider-talos"),
];

export const infrastructureProviders: Record<"proxmox" | "harvester" | "tinkerbell", Provider[]> = {
  proxmox: [
    provider("InfrastructureProvider", "proxmox", "v0.9.0", "ionos-cloud/cluster-api-provider-proxmox"),
    // The Proxmox provider uses this IPAM provider to assign addresses to machines, and is tested with this version.
    provider("IPAMProvider", "in-cluster", "v1.1.0", "kubernetes-sigs/cluster-api-ipam-provider-in-cluster"),
  ],
  harvester: [
    provider("InfrastructureProvider", "harvester", "v0.10.1", "rancher-sandbox/cluster-api-provider-harvester"),
  ],
  tinkerbell: [
    provider("InfrastructureProvider", "tinkerbell", "v0.7.0", "tinkerbell/cluster-api-provider-tinkerbell"),
  ],
};

export const providers: readonly Provider[] = [...commonProviders, ...Object.values(infrastructureProviders).flat()];

/**
 * Returns a provider as an add-on with a chart. The current core provider needs Kubernetes 1.33 in the management
 * cluster and 1.31 in downstream clusters, so sites with an older Kubernetes get an older core provider.
 */
export function providerEntry({ name, chart }: Provider): Versioned {
  if (name !== coreProvider) return { name, chart };
  const older = "v1.12.10";
  const byDownstream = { downstreamKubernetes: { "1.30": older, "1.31": chart.version } };
  return {
    name,
    chart: { ...chart, version: chartVersionBy({ kubernetes: { "1.31": older, "1.33": byDownstream } }) },
  };
}

/** Returns the facts about the oldest Kubernetes in the downstream clusters. */
export function oldestDownstream(
  { downstream }: ClusterConfig,
  { releases }: SharedConfig,
): Pick<ClusterFacts, "downstreamKubernetes"> {
  const [oldest] = Object.values(downstream?.clusters ?? {})
    .flatMap(({ release = "" }) => releases[release]?.kubernetes ?? [])
    .sort(compareVersions);
  return oldest ? { downstreamKubernetes: oldest } : {};
}

export function providerNamed(name: string): Provider | undefined {
  return providers.find((each) => each.name === name);
}

/** Returns the add-on that installs a key of `charts`. */
export function installingAddon(name: string): string {
  return providerNamed(name) ? operatorAddon : name;
}

/** Returns a provider object of the Cluster API operator as a chart with its version; undefined for other objects. */
export function providerChart({ apiVersion, kind, metadata, spec }: Partial<KubernetesObject>): Chart | undefined {
  if (apiVersion !== operatorApi) return undefined;
  const found = providers.find((each) => each.kind === kind && each.objectName === metadata?.name);
  const version = valueAt(spec, ["version"]);
  return found && typeof version === "string" ? { ...found.chart, version } : undefined;
}

/** Returns the providers of a cluster as if they were add-ons with charts. */
export function plannedProviders(addons: PlannedAddons): (PlannedAddons[number] & { chart: Chart })[] {
  const { objects = [] } = addons.find(({ name }) => name === operatorAddon) ?? {};
  return objects
    .flatMap((each) => providerChart(each) ?? [])
    .map((chart) => ({ name: chart.name, chart, values: {}, objects: [] }));
}

export function providerVersions(addons: PlannedAddons): Record<string, string> {
  return Object.fromEntries(plannedProviders(addons).map(({ name, chart }) => [name, chart.version]));
}
