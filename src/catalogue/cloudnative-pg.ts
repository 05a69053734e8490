import { chartVersionFor, defineAddon } from "../addons/addon.ts";
import { disruptionBudgetOf, replicaSettings, replicasOf, spreadOverNodes } from "../addons/placement.ts";

const settings = replicaSettings;

const operator = {
  name: "cloudnative-pg",
  namespace: "cnpg-system",
  matchLabels: { "app.kubernetes.io/name": "cloudnative-pg" },
};

export default defineAddon({
  description: "operator for PostgreSQL clusters",
  tested: "pods",
  sources: [
    "https://github.com/cloudnative-pg/charts, cloudnative-pg-v0.26.1 (1.27.1) and cloudnative-pg-v0.29.0 (1.30.0): charts/cloudnative-pg/values.yaml, templates/crds/crds.yaml",
    "https://github.com/cloudnative-pg/cloudnative-pg, v1.30.2 (chart 0.29.2): docs/src/release_notes/v1.30.md",
    "https://github.com/cloudnative-pg/cloudnative-pg, pkg/certs/certs.go, internal/configuration/configuration.go: certificates of databases",
    "https://github.com/cloudnative-pg/cloudnative-pg, docs/src/supported_releases.md: Kubernetes versions",
  ],
  chart: {
    repository: "https://cloudnative-pg.github.io/charts",
    name: "cloudnative-pg",
    version: chartVersionFor("kubernetes", { "1.31": "0.26.1", "1.34": "0.29.2" }),
  },
  // These charts have the operators 1.27 to 1.30.
  kubernetes: {
    "0.26": { from: "1.31", to: "1.33" },
    "0.27": { from: "1.32", to: "1.35" },
    "0.28": { from: "1.33", to: "1.35" },
    "0.29": { from: "1.34", to: "1.36" },
  },
  breakingVersions: [
    {
      // Operator 1.32 removes the built-in Barman, and so far each minor version of the chart has shipped the next
      // operator.
      // Source: cloudnative-pg/cloudnative-pg, v1.31.0: internal/webhook/v1/cluster_webhook.go.
      versions: ">=0.31",
      effect: "backups of databases that use the built-in Barman end",
      hint: "first move them to the add-on cloudnative-pg-barman, with the chart 0.29 or 0.30",
      when: (addons) => addons.some(({ usesBuiltInBarman }) => usesBuiltInBarman),
    },
  ],
  namespace: { name: operator.namespace, podSecurity: "restricted" },
  movable: true,
  settings,
  values: (facts, { replicas }) => ({
    crds: { create: true },
    // Makes certificates last ten years (in days). Clients such as ZITADEL read the CA certificate of a database only
    // when they start. By default, it expires after 90 days, and they could no longer connect.
    config: { data: { CERTIFICATE_DURATION: "3650" } },
    replicaCount: replicasOf(facts, replicas),
    priorityClassName: "system-cluster-critical",
    resources: { requests: { cpu: "50m", memory: "100Mi" }, limits: { memory: "512Mi" } },
    topologySpreadConstraints: spreadOverNodes(operator.matchLabels),
    // Adds database permissions to the Kubernetes roles view, edit and admin.
    rbac: { aggregateClusterRoles: true },
  }),
  objects: (facts, { replicas }) => disruptionBudgetOf(facts, replicasOf(facts, replicas), operator),
  // Waits for a storage class if there is one, but does not require it: only databases need volumes.
  after: ["dns", "storage-class"],
  provides: () => ["crd:postgresql.cnpg.io"],
  definitions: {
    "postgresql.cnpg.io/v1": {
      namespaced: `Backup Cluster Database FailoverQuorum ImageCatalog Pooler Publication ScheduledBackup
        Subscription`.split(/\s+/),
      clusterWide: ["ClusterImageCatalog"],
    },
  },
});
