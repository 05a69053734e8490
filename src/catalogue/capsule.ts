import { z } from "zod";
import { chartVersionFor, defineAddon } from "../addons/addon.ts";
import { disruptionBudgetOf, replicaSettings, replicasOf, spreadOverNodes } from "../addons/placement.ts";
import { tenantPodSecurity } from "../addons/tenant-pod-security.ts";

const settings = replicaSettings.extend({
  /** Groups whose members may own tenants. @default projectcapsule.dev */
  groups: z.array(z.string().min(1)).min(1).default(["projectcapsule.dev"]),
  /** Requires namespaces of a tenant to start with the tenant's name. @default true */
  forceTenantPrefix: z.boolean().default(true),
  /** Tenants whose owners can give their namespaces the Pod Security level `privileged`, and thus take over the cluster. @default none */
  privilegedTenants: z.array(z.string().regex(/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/, "the name of a Tenant")).default([]),
});

export default defineAddon({
  description: "tenants: groups of namespaces with an owner, quotas and rules",
  tested: "process",
  sources: [
    "https://github.com/projectcapsule/capsule, v0.13.1 and v0.14.0: charts/capsule/values.yaml, crds/, templates/; .goreleaser.yml: chart in oci://ghcr.io/projectcapsule/charts",
    "https://github.com/projectcapsule/capsule, .github/workflows/e2e.yml (tested) and .goreleaser.yml (supported): Kubernetes versions of v0.13.1, v0.14.0, v0.15.2 and v0.16.1",
  ],
  chart: {
    repository: "oci://ghcr.io/projectcapsule/charts",
    name: "capsule",
    version: chartVersionFor("kubernetes", { "1.31": "0.13.1", "1.33": "0.15.2", "1.34": "0.16.1" }),
  },
  kubernetes: {
    "0.13": { from: "1.31", to: "1.35" },
    "0.14 - 0.15": { from: "1.33", to: "1.36" },
    "0.16": { from: "1.34", to: "1.37" },
  },
  namespace: { name: "capsule-system", podSecurity: "restricted" },
  movable: true,
  settings,
  values: (facts, { replicas, groups, forceTenantPrefix }) => ({
    replicaCount: replicasOf(facts, replicas),
    // Namespaces cannot be created while its webhooks are unavailable.
    priorityClassName: "system-cluster-critical",
    topologySpreadConstraints: spreadOverNodes({ "app.kubernetes.io/name": "capsule" }),
    manager: {
      options: { users: groups.map((name) => ({ kind: "Group", name })), forceTenantPrefix },
      resources: { requests: { cpu: "50m", memory: "128Mi" }, limits: { memory: "512Mi" } },
    },
    // cert-manager renews the webhooks' certificates.
    certManager: { generateCertificates: true },
    // capsule-proxy is a separate add-on.
    proxy: { enabled: false },
    extraManifests: disruptionBudgetOf(facts, replicasOf(facts, replicas), {
      name: "capsule",
      namespace: "capsule-system",
      matchLabels: { "app.kubernetes.io/name": "capsule", "app.kubernetes.io/instance": "capsule" },
    }),
  }),
  objectsBefore: (_, { privilegedTenants }) => tenantPodSecurity(privilegedTenants),
  needs: () => [{ capability: "crd:cert-manager.io" }],
  provides: () => ["crd:capsule.clastix.io"],
  definitions: {
    "capsule.clastix.io/v1beta2": {
      namespaced: ["CustomQuota", "QuantityLedger", "ResourcePoolClaim", "RuleStatus", "TenantResource"],
      clusterWide: `CapsuleConfiguration GlobalCustomQuota GlobalTenantResource ResourcePool Tenant
        TenantOwner`.split(/\s+/),
    },
  },
  workloads: () => [{ kind: "Deployment", name: "capsule-controller-manager" }],
});
