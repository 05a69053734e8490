/** Names of the objects for downstream clusters, and the ways in which other objects refer to them. */
import { createHash } from "node:crypto";
import { clusterLabel, sorted } from "../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import type { MachineGroup } from "../../../model/machine-groups.ts";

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

/** Kustomization for the rendered downstream clusters. */
export const downstreamKustomization = "orrery-downstream";

/** Condition of a selector that excludes the management cluster, which can have the same labels as its clusters. */
export const onlyDownstream = { key: clusterLabel, operator: "Exists" } as const;
