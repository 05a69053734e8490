/**
 * Lists the Helm releases, workloads and GitOps objects in a cluster, with the metadata that shows who installed them.
 * Source: github.com/fluxcd/helm-controller, v1.3.0:
 * api/v2/helmrelease_types.go (`GetReleaseName`, `GetReleaseNamespace`).
 */

import { valueAt } from "../../config/schema-tree.ts";
import { groupOf, type KubernetesObject } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { engineTypes } from "../clients/custom-objects.ts";
import { failedWith } from "../clients/errors.ts";
import { decodeRecord, type HelmRecord, readRecords } from "../clients/helm-storage.ts";
import type { Kubectl } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { idOfObject, type ObjectIdentity } from "./gitops-objects.ts";

export interface LiveObject extends KubernetesObject {
  metadata: KubernetesObject["metadata"] & {
    managedFields?: { manager: string }[];
    ownerReferences?: { kind: string; name: string }[];
    deletionTimestamp?: string;
  };
}

export interface ChartPlace {
  /** Name and namespace of the Helm release. */
  name: string;
  namespace: string;
  /** Undefined if the object does not contain it. */
  chart?: string;
  version?: string;
}

export interface LiveRelease extends ChartPlace {
  /** False if its last operation has failed or was interrupted. */
  isDeployed: boolean;
  /** Field managers of the Secrets in which Helm stores its revisions. */
  managers: string[];
  /** Whether its chart has the folder `crds`, whose objects get no ownership annotations from Helm. @default false */
  hasDefinitions?: boolean;
}

export interface Inventory {
  releases: LiveRelease[];
  workloads: LiveObject[];
  /** Cluster-scoped objects, such as CRDs, webhooks and storage classes; empty unless they are requested. */
  clusterWide: LiveObject[];
  /** Objects that make Argo CD, Flux or Sveltos apply something to this cluster. */
  deliverers: LiveObject[];
  /** The requested objects that exist, by the IDs of the requests. */
  objects: Map<string, LiveObject>;
  namespaces: Set<string>;
  /** Resource types that the cluster does not have. */
  missingTypes: Set<string>;
}

export interface InventoryRequest {
  objects: readonly ObjectIdentity[];
  /** Which of Helm's release Secrets to read; each has up to 1 MB. With `none`, workloads are not read either. */
  records: "none" | "current" | "all";
  /** Whether to read `clusterWide`, which is large because of the CRDs. @default false */
  hasClusterWide?: boolean;
}

const workloadTypes = ["deployments.apps", "daemonsets.apps", "statefulsets.apps"];
const delivererTypes = [...Object.values(engineTypes), "kustomizations.kustomize.toolkit.fluxcd.io"];
const clusterWideTypes =
  `apiservices.apiregistration.k8s.io clusterroles.rbac.authorization.k8s.io csidrivers.storage.k8s.io
  customresourcedefinitions.apiextensions.k8s.io mutatingwebhookconfigurations.admissionregistration.k8s.io
  validatingwebhookconfigurations.admissionregistration.k8s.io ingressclasses.networking.k8s.io
  storageclasses.storage.k8s.io`.split(/\s+/);
const atOnce = 8;

export type InventoryReader = (request: InventoryRequest) => Promise<Inventory>;

/** Returns {@link readInventory} for a cluster, with a kubeconfig from one of its control plane nodes. */
export function inventoryOf(cluster: RunningCluster, timeoutSeconds: number): InventoryReader {
  return (request) => readInventory(new LiveCluster(cluster, { seconds: timeoutSeconds }).kubectl, request);
}

/** Returns {@link readInventory} for the cluster of a kubeconfig. @param failure begins the message of an error */
export function inventoryWith(kubeconfig: KubeconfigText, failure: string): InventoryReader {
  return (request) => explained(failure, readInventory(LiveCluster.at(kubeconfig).kubectl, request));
}

/** Reads the requested objects with their field managers, which show who owns them. @throws Error if a request fails */
export async function readInventory(kubectl: Kubectl, request: InventoryRequest): Promise<Inventory> {
  const missingTypes = new Set<string>();
  const get = async (type: string, ...args: string[]): Promise<LiveObject[]> => {
    const how = ["--ignore-not-found", "--show-managed-fields", "--output", "json"];
    const text = await kubectl("get", type, ...args, ...how).catch((error: unknown) => {
      if (!failedWith(error, "missing-type")) throw error;
      missingTypes.add(type);
      return "";
    });
    const answer = text.trim() === "" ? { kind: "List", items: [] } : JSON.parse(text);
    return answer.kind === "List" ? answer.items : [answer];
  };
  const everywhere = async (types: string[]): Promise<LiveObject[]> =>
    (await Promise.all(types.map((type) => get(type, "--all-namespaces")))).flat();

  const allNamespaces = await get("namespaces");
  // Every cluster has namespaces. Finding none means that API discovery failed, which kubectl reports as a missing
  // type.
  if (allNamespaces.length === 0) throw new Error("the API server lists no namespaces");
  const namespaces = new Set(allNamespaces.map(({ metadata }) => metadata.name));
  const except = request.records === "all" ? [] : (["superseded"] as const);
  const [records, workloads, deliverers, clusterWide] = await Promise.all([
    request.records === "none" ? [] : readRecords(kubectl, { except, hasManagers: true }),
    request.records === "none" ? [] : everywhere(workloadTypes),
    everywhere(delivererTypes),
    request.hasClusterWide ? everywhere(clusterWideTypes) : [],
  ]);

  const objects = new Map([...allNamespaces, ...workloads].map((object) => [idOfObject(object), object]));
  // Skip objects whose namespace doesn't exist, but not those of API groups with a dot: they can be cluster-scoped,
  // even though a custom add-on has set its namespace on them.
  const open = request.objects.filter(({ kind, apiVersion, metadata: { namespace = "default" } }) =>
    apiVersion.includes(".") ? true : kind !== "Namespace" && namespaces.has(namespace),
  );
  const batches = [...Map.groupBy(open, (each) => `${typeOf(each)} ${each.metadata.namespace ?? "default"}`)];
  const readBatch = async ([place, batch]: [string, ObjectIdentity[]]): Promise<void> => {
    const [type = "", namespace = ""] = place.split(" ");
    const names = new Set(batch.map(({ metadata }) => metadata.name));
    const found = missingTypes.has(type) ? [] : await get(type, ...names, "--namespace", namespace);
    for (const wanted of batch) {
      const live = found.find(({ metadata }) => metadata.name === wanted.metadata.name);
      if (live) objects.set(idOfObject(wanted), live);
    }
  };
  while (batches.length > 0) await Promise.all(batches.splice(0, atOnce).map(readBatch));
  const releases = releasesIn(records);
  return {
    releases,
    workloads,
    clusterWide,
    deliverers: deliverers.filter(isLocal),
    objects,
    namespaces,
    missingTypes,
  };
}

export function managersOf({ metadata }: Pick<LiveObject, "metadata"> | HelmRecord): string[] {
  return (metadata.managedFields ?? []).map(({ manager }) => manager);
}

/** Returns the charts that a HelmRelease, an Application or a ClusterProfile installs. */
export function chartsOf({ kind, metadata, spec, status }: KubernetesObject): ChartPlace[] {
  const at = (path: string, of: unknown = spec) => valueAt(of, path.split(".")) as string | undefined;
  const list = (key: string, of: unknown = spec) => (valueAt(of, [key]) ?? []) as unknown[];
  if (kind === "HelmRelease") {
    const [target, [last]] = [at("targetNamespace"), list("history", status)];
    const name = at("releaseName") ?? (target ? `${target}-${metadata.name}` : metadata.name);
    const chart = at("chartName", last) ?? at("chart.spec.chart");
    const version = at("chartVersion", last) ?? at("chart.spec.version");
    return [{ name, namespace: target ?? metadata.namespace ?? "", chart, version }];
  }
  if (kind === "Application") {
    const sources = [valueAt(spec, ["source"]), ...list("sources")].filter((source) => at("chart", source ?? {}));
    return sources.map((source) => ({
      name: at("helm.releaseName", source) ?? metadata.name,
      namespace: at("destination.namespace") ?? "",
      chart: at("chart", source)?.split("/").at(-1),
      version: at("targetRevision", source),
    }));
  }
  return (kind === "ClusterProfile" ? list("helmCharts") : []).map((entry) => ({
    name: at("releaseName", entry) ?? "",
    namespace: at("releaseNamespace", entry) ?? "",
    chart: at("chartName", entry)?.split("/").at(-1),
    version: at("chartVersion", entry),
  }));
}

interface Destinations {
  kubeConfig?: object;
  destination?: { server?: string; name?: string };
  clusterRefs?: { name: string }[];
  matchingClusters?: { name: string }[];
}

/** Returns whether an object of Argo CD, Flux or Sveltos deploys to the cluster that contains it. */
function isLocal({ kind, spec = {}, status = {} }: KubernetesObject): boolean {
  const { kubeConfig, destination, clusterRefs = [] } = spec as Destinations;
  const { matchingClusters = [] } = status as Destinations;
  if (kind === "ClusterProfile") return [...clusterRefs, ...matchingClusters].some(({ name }) => name === "mgmt");
  if (!destination) return kubeConfig === undefined;
  return destination.name === "in-cluster" || destination.server?.startsWith("https://kubernetes.default") === true;
}

function typeOf({ apiVersion, kind }: ObjectIdentity): string {
  return [kind.toLowerCase(), groupOf(apiVersion)].filter(Boolean).join(".");
}

function releasesIn(records: HelmRecord[]): LiveRelease[] {
  const byRelease = Map.groupBy(records, ({ metadata }) => `${metadata.namespace}/${metadata.labels.name}`);
  return [...byRelease.values()].flatMap((history) => {
    const [newest] = history;
    if (!newest || newest.metadata.labels.status === "uninstalled") return [];
    const { namespace, labels } = newest.metadata;
    const { name = "", status } = labels;
    const managers = history.flatMap(managersOf);
    return { name, namespace, ...chartIn(newest), isDeployed: status === "deployed", managers };
  });
}

function chartIn(record: HelmRecord): Pick<LiveRelease, "chart" | "version" | "hasDefinitions"> {
  try {
    const { metadata, files } = decodeRecord(record).chart;
    const hasDefinitions = files?.some(({ name }) => name.startsWith("crds/"));
    return { chart: metadata.name, version: metadata.version, hasDefinitions };
  } catch {
    // Ignore a damaged Secret: the release is still listed, only without its chart.
    return {};
  }
}
