/** Label that Cluster API requires on all objects of a cluster. */
export const clusterLabel = "cluster.x-k8s.io/cluster-name";

/** Namespace of the services for downstream clusters, which keeps credentials out of the tenants' namespaces. */
export const servicesNamespace = "downstream-services";

/** Sorts the keys of a value at all levels, by rank and then by name. Lists keep their order. */
export function sorted<T>(value: T, rank: (key: string) => number = () => 0): T {
  if (Array.isArray(value)) return value.map((item) => sorted(item, rank)) as T;
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).map(([key, item]) => [key, sorted(item, rank)] as const);
  return Object.fromEntries(entries.sort(([a], [b]) => rank(a) - rank(b) || (a < b ? -1 : 1))) as T;
}
