/**
 * The management cluster as a cluster that Sveltos manages.
 * Source: github.com/projectsveltos/register-mgmt-cluster, main.go: a job of the chart registers it as `SveltosCluster`
 * `mgmt` in the namespace `mgmt`, adds labels to existing ones, keeps annotations and updates the specification with
 * every upgrade; libsveltos, api/v1beta1/sveltoscluster_type.go.
 */

import type { ClusterFacts, KubernetesObject } from "./addon.ts";

const managementName = "mgmt";
export const managementNamespace = "mgmt";

/** Annotations with facts about the cluster for templates, because a SveltosCluster has no fields for them. */
export const factAnnotations = { name: "orrery/name", endpoint: "orrery/endpoint", pods: "orrery/pods" } as const;

const apiVersion = "lib.projectsveltos.io/v1beta1";
const kind = "SveltosCluster";

export const managementReference = { apiVersion, kind, name: managementName, namespace: managementNamespace } as const;

/** Selects the clusters that get a profile. */
export interface ClusterSelector {
  matchLabels: Record<string, string>;
  matchExpressions?: { key: string; operator: "NotIn"; values: string[] }[];
}

/** Returns the labels and facts of the management cluster. Sveltos manages the other fields. */
export function managementCluster({ name, labels, addresses }: ClusterFacts): KubernetesObject {
  return {
    apiVersion,
    kind,
    metadata: {
      name: managementName,
      namespace: managementNamespace,
      ...(Object.keys(labels).length > 0 ? { labels } : {}),
      annotations: {
        [factAnnotations.name]: name,
        [factAnnotations.endpoint]: addresses.vip,
        [factAnnotations.pods]: addresses.podSubnets.join(","),
      },
    },
  };
}
