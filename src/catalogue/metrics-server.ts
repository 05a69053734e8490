import { chartVersionFor, defineAddon } from "../addons/addon.ts";
import { budgetValues, replicaSettings, replicasOf, spreadOverNodes } from "../addons/placement.ts";

const settings = replicaSettings;

export default defineAddon({
  description: "CPU and memory use of nodes and pods, for kubectl top and autoscaling",
  tested: "pods",
  sources: [
    "https://github.com/kubernetes-sigs/metrics-server, metrics-server-helm-chart-3.13.1: charts/metrics-server/values.yaml",
    "https://github.com/kubernetes-sigs/metrics-server, README.md: Kubernetes versions of 0.8",
  ],
  chart: {
    repository: "https://kubernetes-sigs.github.io/metrics-server",
    name: "metrics-server",
    version: chartVersionFor("kubernetes", { "1.31": "3.13.1", "1.34": "3.14.0" }),
  },
  kubernetes: { "3.13": { from: "1.31" }, "3.14": { from: "1.34" } },
  namespace: { name: "kube-system" },
  movable: true,
  settings,
  // Does not need `--kubelet-insecure-tls`, because the cluster's CA signed the kubelets' certificates.
  values: (facts, { replicas }) => ({
    replicas: replicasOf(facts, replicas),
    podDisruptionBudget: budgetValues(facts, replicasOf(facts, replicas), { maxUnavailable: 1 }),
    topologySpreadConstraints: spreadOverNodes({ "app.kubernetes.io/name": "metrics-server" }),
  }),
  needs: () => [{ capability: "kubelet-serving-certificates" }],
  classes: () => [{ kind: "APIService", name: "v1beta1.metrics.k8s.io" }],
  provides: () => ["metrics"],
});
