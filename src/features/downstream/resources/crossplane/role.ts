/**
 * Permissions of Crossplane and its provider in the management cluster in addition to their own kinds: only those for
 * the objects that the compositions of this project create.
 * Source: github.com/crossplane/crossplane, v2.3.4: cluster/charts/crossplane/templates/clusterrole.yaml (aggregation by
 * label); github.com/crossplane-contrib/provider-kubernetes, v1.2.1:
 * examples/namespaced/provider/config-in-cluster.yaml, provider-in-cluster.yaml.
 */
import type { KubernetesObject } from "../../../../model/facts.ts";
import { providerConfig } from "./wrapping.ts";

const rbac = "rbac.authorization.k8s.io";
const role = "orrery-cluster-api";

/** Service account of provider-kubernetes, which the catalogue defines. */
const account = { kind: "ServiceAccount", name: "provider-kubernetes", namespace: "crossplane-system" };

export function crossplaneAccess(): KubernetesObject[] {
  return [
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRole",
      metadata: { name: "orrery-compositions", labels: { "rbac.crossplane.io/aggregate-to-crossplane": "true" } },
      rules: [{ apiGroups: ["config.projectsveltos.io"], resources: ["profiles"], verbs: ["*"] }],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRole",
      metadata: { name: role },
      rules: [
        {
          apiGroups: ["bootstrap.", "", "controlplane.", "infrastructure."].map((part) => `${part}cluster.x-k8s.io`),
          resources: ["*"],
          verbs: ["get", "list", "watch", "create", "update", "patch", "delete"],
        },
      ],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRoleBinding",
      metadata: { name: role },
      roleRef: { apiGroup: rbac, kind: "ClusterRole", name: role },
      subjects: [account],
    },
    {
      apiVersion: "kubernetes.m.crossplane.io/v1alpha1",
      kind: "ClusterProviderConfig",
      metadata: { name: providerConfig },
      spec: { credentials: { source: "InjectedIdentity" } },
    },
  ];
}
