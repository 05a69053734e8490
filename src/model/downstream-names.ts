import { createHash } from "node:crypto";
import type { KubernetesObject } from "./facts.ts";
import type { MachineGroup } from "./machine-groups.ts";

/** Label that Cluster API requires on all objects of a cluster. */
export const clusterLabel = "cluster.x-k8s.io/cluster-name";

/** Namespace of the services for downstream clusters. Their credentials stay out of the clusters' namespaces, which tenants can use. */
export const servicesNamespace = "downstream-services";

/** API group of `TenantCluster` and `PlatformService`. */
export const platformGroup = "platform.orrery";

/**
 * Adds a hash of the content to a template's name. Cluster API does not allow changes to templates: it replaces
 * machines when their owner refers to a template with another name. The hash is computed from JSON with sorted keys, so
 * that other tools can compute the same one.
 */
export function namedByContent(object: KubernetesObject): KubernetesObject {
  const hash = createHash("sha256")
    .update(JSON.stringify(sorted(object.spec)))
    .digest("hex")
    .slice(0, 8);
  return { ...object, metadata: { ...object.metadata, name: `${object.metadata.name}-${hash}` } };
}

/**
 * Returns the objects of an infrastructure provider for a cluster.
 * @param prefix of their kinds
 * @param machineSpec returns the machines of a group
 */
export function providerObjects(
  cluster: string,
  apiVersion: string,
  prefix: string,
  clusterSpec: object,
  machineSpec: (group: MachineGroup) => object,
) {
  const object = (kind: string, name: string, spec: object) => {
    const labels: Record<string, string> = { [clusterLabel]: cluster };
    const metadata = { name, namespace: cluster, labels };
    return { apiVersion, kind: `${prefix}${kind}`, metadata, spec };
  };
  const templateOf = (group: MachineGroup) =>
    namedByContent(object("MachineTemplate", `${cluster}-${group.name}`, { template: { spec: machineSpec(group) } }));
  return { cluster: object("Cluster", cluster, clusterSpec), templateOf };
}

/**
 * Returns a reference in the format of Cluster API's v1beta2 contract: with the API group only, because the CRD
 * determines the version.
 */
export function reference({ apiVersion, kind, metadata }: KubernetesObject): Record<string, string> {
  return { apiGroup: apiVersion.split("/")[0] ?? "", kind, name: metadata.name };
}

/** Sorts the keys of a value at all levels, by rank and then by name. Lists keep their order. */
export function sorted<T>(value: T, rank: (key: string) => number = () => 0): T {
  if (Array.isArray(value)) return value.map((item) => sorted(item, rank)) as T;
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).map(([key, item]) => [key, sorted(item, rank)] as const);
  return Object.fromEntries(entries.sort(([a], [b]) => rank(a) - rank(b) || (a < b ? -1 : 1))) as T;
}
