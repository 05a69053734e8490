/**
 * Lists objects with little memory. With `--output json`, kubectl collects and converts a whole list, but with `--raw`
 * it only passes one page on.
 */
import { isBuiltInGroup } from "../../../model/api-groups.ts";
import { groupOf } from "../../../model/facts.ts";
import { messageOf } from "../../../model/message.ts";
import { syncedKinds } from "../../../model/synced-kinds.ts";
import { failedWith } from "../../clients/errors.ts";
import { type Kubectl, listObjects } from "../../clients/kubectl.ts";
import type { ExpectedAddon, ExpectedPlatform, Listed, ObjectName, SeenObject, SeenPod } from "./types.ts";

const pageSize = 500;

/** The built-in Kubernetes kinds whose readiness is checked, with their API versions. */
export const builtInKinds: Readonly<Record<string, string>> = {
  Node: "v1",
  DaemonSet: "apps/v1",
  Deployment: "apps/v1",
  StatefulSet: "apps/v1",
  CronJob: "batch/v1",
  Job: "batch/v1",
  PersistentVolumeClaim: "v1",
  Service: "v1",
};

export function isCustom({ apiVersion }: ObjectName): boolean {
  return !isBuiltInGroup(groupOf(apiVersion));
}

/** Returns whether only the status of an object can explain its fault, and no pod or event. */
export function hasOnlyStatus(object: ObjectName): boolean {
  return isCustom(object) || object.kind === "APIService";
}

/** Custom resource types whose objects charts or operators create. Each is only listed if its add-on is enabled. */
const chartTypes: ReadonlyMap<string, string[]> = new Map([
  ["gateway-api", ["gateway", "grpcroute", "httproute"].map((kind) => `${kind}.gateway.networking.k8s.io`)],
  ["kube-prometheus-stack", ["alertmanager.monitoring.coreos.com", "prometheus.monitoring.coreos.com"]],
  ["longhorn", ["volume.longhorn.io"]],
  ["rook-ceph-cluster", ["cephblockpool.ceph.rook.io", "cephcluster.ceph.rook.io"]],
]);

/** Further types to list, by add-on, if {@link checksSyncs} is true. No Prometheus alert covers them. */
const statusTypes: ReadonlyMap<string, string[]> = new Map([
  ["kubelet-csr-approver", ["certificatesigningrequest.certificates.k8s.io"]],
  ["longhorn", ["backuptarget.longhorn.io"]],
]);

/**
 * Returns whether the health check includes objects that controllers keep renewing or syncing, such as Certificates and
 * ExternalSecrets. They are left out while add-ons are being installed, because they don't show whether an installation
 * has succeeded.
 */
export function checksSyncs({ withCharts = false, isInstalling }: ExpectedPlatform): boolean {
  return withCharts && !isInstalling;
}

export function isSynced({ apiVersion, kind }: ObjectName): boolean {
  return syncedKinds.some((each) => each.kind === kind && each.group === groupOf(apiVersion));
}

/** Returns the custom types that are listed for an add-on. */
export function customTypesOf({ name, objects, optional = [] }: ExpectedAddon, expected: ExpectedPlatform): string[] {
  const synced = checksSyncs(expected) ? syncedKinds.filter(({ addon }) => addon === name) : [];
  return [
    ...[...objects, ...optional].filter(isCustom).map(typeOf),
    ...((expected.withCharts && chartTypes.get(name)) || []),
    ...((checksSyncs(expected) && statusTypes.get(name)) || []),
    ...synced.map(({ group, kind }) => `${kind.toLowerCase()}.${group}`),
  ];
}

export async function readPage<T>(
  kubectl: Kubectl,
  path: string,
  query: Record<string, string>,
): Promise<{ items: T[]; metadata?: { continue?: string } }> {
  return JSON.parse(
    await kubectl("get", "--raw", `${path}?${new URLSearchParams({ limit: `${pageSize}`, ...query })}`),
  );
}

/**
 * Lists all objects of a built-in kind, page by page.
 * @param hasSharedLists whether `kubectl` caches full lists for other checks, which are then reused
 */
export async function listBuiltIn(kubectl: Kubectl, kind: string, hasSharedLists = false): Promise<SeenObject[]> {
  if (hasSharedLists && ["Node", "DaemonSet", "PersistentVolumeClaim"].includes(kind))
    return (await listObjects<SeenObject>(kubectl, `${kind.toLowerCase()}s`, "--all-namespaces")).map(trimmed);
  const apiVersion = builtInKinds[kind] ?? "";
  const path = `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}/${kind.toLowerCase()}s`;
  const objects: SeenObject[] = [];
  let query = {};
  for (;;) {
    const { items, metadata } = await readPage<SeenObject>(kubectl, path, query);
    objects.push(...items.map((item) => trimmed({ ...item, apiVersion, kind })));
    if (!metadata?.continue) return objects;
    query = { continue: metadata.continue };
  }
}

/** Lists the static pods of Talos, which belong to no workload. */
export async function listControlPlane(kubectl: Kubectl): Promise<(SeenObject & SeenPod)[]> {
  const query = { labelSelector: "tier=control-plane" };
  const { items } = await readPage<SeenObject & SeenPod>(kubectl, "/api/v1/namespaces/kube-system/pods", query);
  return items.map((pod) => ({ ...pod, apiVersion: "v1", kind: "Pod" }));
}

/**
 * Lists custom resources with one call. If that fails, it lists each API group and then each type on its own, so that
 * one missing or broken type hides no other. A type that the cluster lacks has no objects.
 * @param beforeRetry rejects if the cluster does not answer at all, so that further calls are pointless
 */
export async function listCustom(
  kubectl: Kubectl,
  wanted: readonly string[],
  beforeRetry?: Promise<unknown>,
): Promise<Listed> {
  const types = [...new Set(wanted)].sort();
  const [type] = types;
  if (!type) return { objects: [], failures: new Map() };
  try {
    return { objects: await listObjects(kubectl, types.join(","), "--all-namespaces"), failures: new Map() };
  } catch (error) {
    if (types.length === 1)
      return { objects: [], failures: new Map(failedWith(error, "missing-type") ? [] : [[type, messageOf(error)]]) };
  }
  await beforeRetry;
  const groups = [...Map.groupBy(types, (each) => each.slice(each.indexOf("."))).values()];
  const parts = groups.length > 1 ? groups : types.map((each) => [each]);
  const lists = await Promise.all(parts.map((part) => listCustom(kubectl, part)));
  return {
    objects: lists.flatMap(({ objects }) => objects),
    failures: new Map(lists.flatMap(({ failures }) => [...failures])),
  };
}

/** Returns the name of an object's type for kubectl. */
export function typeOf(object: ObjectName): string {
  return `${object.kind.toLowerCase()}${isCustom(object) ? `.${groupOf(object.apiVersion)}` : ""}`;
}

function trimmed({ apiVersion, kind, metadata, spec = {}, status }: SeenObject): SeenObject {
  const { managedFields: _, annotations: all = {}, ...rest } = metadata as typeof metadata & { managedFields?: object };
  const annotations = Object.fromEntries(Object.entries(all).filter(([key]) => /helm\.sh\/|argoproj\.io\//.test(key)));
  const { replicas, selector, suspend, type, updateStrategy } = spec;
  const template = { spec: { priorityClassName: spec.template?.spec?.priorityClassName } };
  return {
    apiVersion,
    kind,
    metadata: { ...rest, annotations },
    spec: { replicas, selector, suspend, type, updateStrategy, template },
    status: kind === "Node" ? { conditions: status?.conditions } : status,
  };
}
