import { defineAddon, noSettings } from "../addons/addon.ts";

export default defineAddon({
  description: "Barman Cloud plugin, with which CloudNativePG backs up databases",
  tested: "pods",
  sources: [
    "https://github.com/cloudnative-pg/charts, plugin-barman-cloud-v0.7.0 (0.13.0): charts/plugin-barman-cloud/values.yaml, templates/",
    "https://github.com/cloudnative-pg/plugin-barman-cloud, v0.13.0: web/docs/installation.mdx: needs cert-manager, and the namespace of the operator",
  ],
  chart: { repository: "https://cloudnative-pg.github.io/charts", name: "plugin-barman-cloud", version: "0.9.0" },
  namespace: { name: "cnpg-system", podSecurity: "restricted" },
  movable: true,
  // The Service identifies the plugin, because the Deployment differs between its published manifest and its chart.
  mainObject: { apiVersion: "v1", kind: "Service", metadata: { name: "barman-cloud" } },
  // There is no setting for replicas, because only the leader would become ready.
  settings: noSettings,
  values: () => ({
    fullnameOverride: "cloudnative-pg-barman",
    // Without the plugin, the operator does not manage the databases that use it.
    priorityClassName: "system-cluster-critical",
    // Failovers need the plugin too, so its pod must leave a lost node sooner than the default five minutes.
    tolerations: ["not-ready", "unreachable"].map((state) => ({
      key: `node.kubernetes.io/${state}`,
      operator: "Exists",
      effect: "NoExecute",
      tolerationSeconds: 10,
    })),
    resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } },
  }),
  needs: () => [{ capability: "crd:postgresql.cnpg.io" }, { capability: "crd:cert-manager.io" }],
  provides: () => ["crd:barmancloud.cnpg.io"],
  definitions: { "barmancloud.cnpg.io/v1": { namespaced: ["ObjectStore"] } },
});
