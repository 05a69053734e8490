/**
 * Chart values for Prometheus, the central instance or an agent that forwards metrics, and its targets.
 *
 * Source: github.com/siderolabs/talos, v1.11.5: cluster.controllerManager, cluster.scheduler, cluster.etcd: extraArgs;
 * internal/app/machined/pkg/controllers/k8s/control_plane_static_pod.go: labels of its pods;
 * github.com/cilium/charts, cilium-1.18.4: values.yaml, templates/cilium-agent/daemonset.yaml,
 * templates/cilium-operator/deployment.yaml, templates/cilium-envoy/daemonset.yaml: labels and ports by name;
 * github.com/cilium/cilium, v1.18.4: Documentation/observability/metrics.rst: metrics of Hubble.
 */
import {
  type ClusterFacts,
  type ExpectedSecret,
  type MachineRequirement,
  secretPlaceholder,
  type Values,
} from "../../addons/addon.ts";
import { canMoveReplicas } from "../../addons/placement.ts";

interface PrometheusSettings {
  /** Target for the metrics. @default none: this is the central instance */
  report?: { url: string; privateAuthority?: boolean } | undefined;
  /** Secret with the agent's user name and password. */
  reportSecret: string;
  replicas: number;
  retentionDays: number;
  storageGiB: number;
  storageClass?: string | undefined;
}

export const metricsAuthority: ExpectedSecret = {
  configKey: "metricsAuthority",
  description: "CA certificate of the server that receives the metrics, in PEM",
  name: "metrics-authority",
  namespace: "monitoring",
  keys: { "ca.crt": secretPlaceholder },
};

export function prometheusValues(facts: ClusterFacts, chosen: PrometheusSettings): Values {
  const { name } = facts;
  const { report, replicas } = chosen;
  const shared = {
    replicas,
    podAntiAffinity: "hard",
    // Distinguishes the metrics of several clusters.
    externalLabels: { cluster: name },
    scrapeClasses: [{ name: "cluster", default: true, relabelings: [{ targetLabel: "cluster", replacement: name }] }],
    // Uses the monitors of all add-ons, not only those of this release.
    serviceMonitorSelectorNilUsesHelmValues: false,
    podMonitorSelectorNilUsesHelmValues: false,
    probeSelectorNilUsesHelmValues: false,
    scrapeConfigSelectorNilUsesHelmValues: false,
    resources: { requests: { cpu: "200m", memory: report ? "512Mi" : "2Gi" } },
    storageSpec: volumeOf(chosen, chosen.storageGiB),
  };
  return {
    agentMode: report !== undefined,
    podDisruptionBudget: { enabled: canMoveReplicas(facts, replicas), minAvailable: 1 },
    additionalPodMonitors: networkMonitors,
    prometheusSpec: report
      ? {
          ...shared,
          remoteWrite: [
            {
              url: report.url,
              ...(report.privateAuthority
                ? { tlsConfig: { ca: { secret: { name: metricsAuthority.name, key: "ca.crt" } } } }
                : {}),
              basicAuth: {
                username: { name: chosen.reportSecret, key: "username" },
                password: { name: chosen.reportSecret, key: "password" },
              },
            },
          ],
        }
      : {
          ...shared,
          ruleSelectorNilUsesHelmValues: false,
          retention: `${chosen.retentionDays}d`,
          // Deletes old metrics before the volume is full, because a full volume stops Prometheus.
          ...(chosen.storageGiB > 0 ? { retentionSize: `${Math.floor(chosen.storageGiB * 0.85)}GiB` } : {}),
          enableRemoteWriteReceiver: true,
        },
  };
}

/** Returns a volume claim; undefined if metrics are kept in memory. */
export function volumeOf(
  { storageGiB, storageClass }: Pick<PrometheusSettings, "storageGiB" | "storageClass">,
  sizeGiB: number,
): Values | undefined {
  if (storageGiB === 0) return undefined;
  return {
    volumeClaimTemplate: {
      spec: {
        accessModes: ["ReadWriteOnce"],
        storageClassName: storageClass,
        resources: { requests: { storage: `${sizeGiB}Gi` } },
      },
    },
  };
}

/**
 * Chart values that enable Cilium's metrics. Its monitors are defined below instead, because Cilium is installed before
 * their CRDs. The Hubble settings have no effect if Hubble is disabled.
 */
export const networkMetrics: Values = {
  prometheus: { enabled: true },
  hubble: { metrics: { enabled: ["dns", "drop", "tcp", "flow", "icmp", "port-distribution"] } },
};

const node = { sourceLabels: ["__meta_kubernetes_pod_node_name"], targetLabel: "node" };

function monitor(name: string, labels: Record<string, string>, ports: string[]): Values {
  return {
    name,
    namespaceSelector: { matchNames: ["kube-system"] },
    selector: { matchLabels: labels },
    podMetricsEndpoints: ports.map((port) => ({ port, honorLabels: true, relabelings: [node] })),
  };
}

const networkMonitors: readonly Values[] = [
  monitor("cilium-agent", { "k8s-app": "cilium" }, ["prometheus", "hubble-metrics"]),
  monitor("cilium-envoy", { "k8s-app": "cilium-envoy" }, ["envoy-metrics"]),
  monitor("cilium-operator", { "io.cilium/app": "operator" }, ["prometheus"]),
];

/**
 * The chart finds the pods of controller manager and scheduler by the labels that Talos sets. etcd is not a pod in
 * Talos; it runs on the nodes of the API servers.
 */
export const controlPlaneTargets: Values = {
  kubeEtcd: { service: { selector: { component: "kube-apiserver" } } },
  // Cilium replaces kube-proxy.
  kubeProxy: { enabled: false },
};

/**
 * Configures the controller manager, the scheduler and etcd to serve metrics on the nodes' addresses instead of the
 * loopback only. The first two always require a client token; etcd has a separate address for metrics.
 */
export function controlPlaneListens({ addresses }: ClusterFacts): MachineRequirement {
  const ipv6 = addresses.nodeSubnets.some(({ family }) => family === "ipv6");
  const extraArgs = { "bind-address": ipv6 ? "::" : "0.0.0.0" };
  const etcd = { extraArgs: { "listen-metrics-urls": `http://${ipv6 ? "[::]" : "0.0.0.0"}:2381` } };
  return {
    nodes: "controlplane",
    patch: { cluster: { controllerManager: { extraArgs }, scheduler: { extraArgs }, etcd } },
    reason: "kube-prometheus-stack reads the metrics of controller manager, scheduler and etcd",
  };
}
