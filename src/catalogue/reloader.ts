import { z } from "zod";
import { defineAddon } from "../addons/addon.ts";
import { budgetValues, replicaSettings, replicasOf, spreadOverNodes } from "../addons/placement.ts";

const settings = replicaSettings.extend({
  /**
   * Restarts all workloads when their ConfigMaps or Secrets change, not only those with an annotation. @default false
   */
  all: z.boolean().default(false),
});

export default defineAddon({
  description: "restarts workloads when their ConfigMaps or Secrets change",
  tested: "pods",
  sources: [
    "https://github.com/stakater/Reloader, chart-v2.2.16 (v1.4.21): deployments/kubernetes/chart/reloader/values.yaml, templates/deployment.yaml",
    "https://github.com/stakater/Reloader, chart-v2.2.16: README.md: Kubernetes 1.19 and newer",
  ],
  chart: { repository: "https://stakater.github.io/stakater-charts", name: "reloader", version: "2.2.21" },
  namespace: { name: "reloader", podSecurity: "restricted" },
  movable: true,
  settings,
  provides: () => ["reloader"],
  values: (facts, { replicas, all }) => ({
    fullnameOverride: "reloader",
    reloader: {
      autoReloadAll: all,
      // Changes annotations of the pod template instead of its environment variables.
      reloadStrategy: "annotations",
      enableHA: replicasOf(facts, replicas) > 1,
      readOnlyRootFileSystem: true,
      deployment: {
        replicas: replicasOf(facts, replicas),
        containerSecurityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
        resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } },
        topologySpreadConstraints: spreadOverNodes({ app: "reloader" }),
      },
      podDisruptionBudget: budgetValues(facts, replicasOf(facts, replicas), { maxUnavailable: 1 }),
    },
  }),
});
