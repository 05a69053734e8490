import { z } from "zod";
import {
  defineAddon,
  deployments,
  type ExpectedSecret,
  type Need,
  secretPlaceholder,
  type Values,
  type Workload,
} from "../../addons/addon.ts";
import { prometheusClaimCheck } from "../../addons/claim-checks.ts";
import { missingHost, storageNeed } from "../../addons/common-needs.ts";
import { discoveryPath, issuerProblems } from "../../addons/login.ts";
import { mergeValues } from "../../addons/merge.ts";
import { canMoveReplicas, replicasOf } from "../../addons/placement.ts";
import { gatewayNeed } from "../../addons/routes.ts";
import { extraPathWarnings, missingPathWarnings } from "../../addons/url-paths.ts";
import { problemIf } from "../../config/problems.ts";
import { dnsName } from "../../config/values.ts";
import type { ClusterFacts } from "../../model/facts.ts";
import { nodesForPods } from "../../model/scheduling.ts";
import { alertProblems, alertSecrets, alertSettings, alertValues, matcherProblems } from "./alerting.ts";
import { grafanaLoginSettings, grafanaSecrets, grafanaValues } from "./grafana.ts";
import { metricsReceiver, missingClusterAlert, receiverSettings, reportersSecret } from "./metrics-receiver.ts";
import {
  controlPlaneListens,
  controlPlaneTargets,
  metricsAuthority,
  networkMetrics,
  prometheusValues,
  volumeOf,
} from "./prometheus.ts";

const settings = z.strictObject({
  /**
   * Sends metrics to a central Prometheus instead of storing them in this cluster. @default this cluster is the central
   * one
   */
  report: z
    .strictObject({
      /** URL that receives the metrics: `https://metrics.sol.example.net/api/v1/write`. */
      url: z.url({ protocol: /^https?$/ }),
      /** User name; the password is `orrery:metricsPassword`. @default the cluster's name */
      username: z.string().min(1).optional(),
      /** Uses the CA certificate in `orrery:metricsAuthority`. @default false */
      privateAuthority: z.boolean().default(false),
    })
    .optional(),
  /** Receivers of alerts. @default none: alerts are only visible in the web interface */
  alerts: alertSettings.optional(),
  /** Receives metrics from other clusters through a gateway of envoy-gateway. @default from inside this cluster only */
  receive: receiverSettings.optional(),
  /** Login to Grafana with OpenID Connect. @default only the user admin */
  login: grafanaLoginSettings.optional(),
  /** Retention of metrics in days. @default 15 */
  retentionDays: z.number().int().min(1).default(15),
  /**
   * Volume for metrics in GiB. With 0, metrics and what users create in Grafana are lost with their pods. @default 50
   */
  storageGiB: z.number().int().min(0).default(50),
  /** Storage class of the volumes. @default the default class */
  storageClass: z.string().min(1).optional(),
  /**
   * Replicas of Prometheus, one per node, each with all metrics. With `report`, each sends them, and the receiver must
   * remove duplicates. @default 1
   */
  replicas: z.number().int().min(1).default(1),
  /** Host name of Grafana. @default grafana.<domain of the cluster> */
  grafanaHost: dnsName.optional(),
});

const namespace = "monitoring";
const reportSecret = "metrics-receiver";

/**
 * Paths for queries, which users may copy from a browser or a data source by mistake. Grafana Cloud has queries at
 * /api/prom, and writes at /api/prom/push.
 */
const queryPaths = /\/(api|api\/v1|api\/prom|graph|query|read)$|^\/prometheus$/;

export default defineAddon({
  description: "Prometheus, Alertmanager and Grafana, or an agent that sends metrics to another cluster",
  tested: "pods",
  sources: [
    "https://github.com/prometheus-community/helm-charts, kube-prometheus-stack-88.5.3: charts/kube-prometheus-stack/values.yaml, templates/, charts/crds/crds/",
    "https://github.com/prometheus-community/helm-charts, kube-prometheus-stack-88.5.3: Chart.yaml: Kubernetes 1.25 and newer",
  ],
  chart: {
    repository: "https://prometheus-community.github.io/helm-charts",
    name: "kube-prometheus-stack",
    version: "97.3.1",
  },
  // The node exporter reads the host's network, processes and file systems.
  namespace: { name: namespace, podSecurity: "privileged" },
  movable: true,
  settings,
  hazards: (_, { alerts }) => (alerts ? matcherProblems(alerts) : []),
  warnings: (_, { report, login: wanted }) => [
    // Prometheus posts to the URL as it is. Other receivers have other paths, such as /api/v1/push and /api/v1/receive.
    ...missingPathWarnings("report.url", report?.url, "/api/v1/write", queryPaths),
    ...extraPathWarnings("login.issuer", wanted?.issuer, discoveryPath),
    ...Object.entries(wanted?.endpoints ?? {}).flatMap(([name, url]) =>
      missingPathWarnings(`login.endpoints.${name}`, url, `/oauth/${name}`),
    ),
  ],
  check: (facts, { report, alerts, receive: taken, login: wanted, replicas }) => [
    ...problemIf(replicas > nodesForPods(facts), {
      path: "replicas",
      value: replicas,
      message: "exceeds the number of nodes that accept pods; each node runs at most one",
      allowed: `1 to ${nodesForPods(facts)}`,
    }),
    // Receiving needs a single replica, because the requests of other clusters would be distributed over the replicas.
    ...problemIf(taken && replicas > 1, {
      path: "replicas",
      value: replicas,
      message: "would each miss some of the received metrics",
      allowed: "1",
    }),
    ...(alerts ? alertProblems(alerts) : []),
    ...(wanted ? issuerProblems(facts, wanted) : []),
    ...problemIf(taken && !taken.host && !facts.domain, missingHost("receive.host")),
    ...Object.entries({ alerts, receive: taken, login: wanted })
      .filter(([, value]) => report && value)
      .map(([path]) => ({
        path,
        message: "has no effect in a cluster that sends its metrics to another one",
        hint: "set it in that cluster",
      })),
  ],
  values: (facts, chosen) => ({
    crds: { enabled: true },
    ...controlPlaneTargets,
    prometheusOperator: {
      resources: { requests: { cpu: "50m", memory: "128Mi" }, limits: { memory: "512Mi" } },
      prometheusConfigReloader: { resources: small },
      admissionWebhooks: { patch: { resources: small } },
    },
    // The exporter has a high priority, so that it also runs on a full node and reports what that node lacks.
    "prometheus-node-exporter": { resources: small, priorityClassName: "system-node-critical" },
    "kube-state-metrics": { resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "512Mi" } } },
    prometheus: prometheusValues(facts, { ...chosen, reportSecret }),
    ...(chosen.report ? reporting : central(facts, chosen)),
  }),
  valuesOfOthers: () => ({ cilium: networkMetrics, volsync: openMetrics, "volsync-kopia": openMetrics }),
  objects: (facts, chosen) => (chosen.receive ? metricsReceiver(facts, namespace, chosen.receive) : []),
  needs: (_, { storageGiB, storageClass, receive: taken }) => [
    ...(storageGiB > 0 ? [storage(storageClass)] : []),
    ...(taken
      ? [
          { capability: "crd:gateway.networking.k8s.io" },
          { capability: "crd:gateway.envoyproxy.io" },
          gatewayNeed(taken.gateway, "receive.gateway"),
        ]
      : []),
  ],
  provides: () => ["crd:monitoring.coreos.com"],
  definitions: {
    "monitoring.coreos.com/v1": {
      namespaced: "Alertmanager PodMonitor Probe Prometheus PrometheusRule ServiceMonitor ThanosRuler".split(" "),
    },
    "monitoring.coreos.com/v1alpha1": { namespaced: ["AlertmanagerConfig", "PrometheusAgent", "ScrapeConfig"] },
  },
  workloads,
  remaining: [prometheusClaimCheck],
  // Changes of these values are checked against the existing PVCs. Prometheus would fill a volume that is smaller than
  // it expects.
  claimValues: [
    "prometheus.prometheusSpec.storageSpec.volumeClaimTemplate.spec.resources.requests.storage",
    "grafana.persistence.storageClassName",
  ],
  secrets: ({ name }, { report, alerts, receive: taken, login: wanted }) =>
    report
      ? [receiverSecret(report.username ?? name, report.url), ...(report.privateAuthority ? [metricsAuthority] : [])]
      : [
          ...grafanaSecrets(namespace, wanted),
          ...(alerts ? alertSecrets(alerts, namespace) : []),
          ...(taken ? [reportersSecret(namespace)] : []),
        ],
  machine: (facts) => [controlPlaneListens(facts)],
  selectedBy: [{ monitoring: "true", fluxcd: "true" }],
  timeoutSeconds: 900,
});

function storage(storageClass: string | undefined): Need {
  const need = storageNeed("kube-prometheus-stack", storageClass);
  const inMemory = "or set addons.kube-prometheus-stack.settings.storageGiB to 0";
  return { ...need, otherwise: [need.otherwise, inMemory].filter(Boolean).join(", ") };
}

/** Disables authentication for VolSync's metrics, because the ServiceMonitor in its chart sends no token. */
const openMetrics: Values = { metrics: { disableAuth: true } };

const small = { requests: { cpu: "10m", memory: "32Mi" }, limits: { memory: "128Mi" } };

/** Values for a cluster that sends its metrics to the central cluster, which has the alerts and dashboards. */
const reporting: Values = {
  alertmanager: { enabled: false },
  grafana: { enabled: false },
  defaultRules: { create: false },
};

function central(facts: ClusterFacts, chosen: z.output<typeof settings>): Values {
  const replicas = replicasOf(facts);
  return {
    alertmanager: mergeValues(chosen.alerts ? alertValues(chosen.alerts) : {}, {
      podDisruptionBudget: { enabled: canMoveReplicas(facts, replicas), minAvailable: 1 },
      alertmanagerSpec: {
        replicas,
        // Silences survive a restart of all replicas.
        storage: volumeOf(chosen, 1),
        resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } },
        // Routes are AlertmanagerConfigs of any namespace, so their receivers and secrets can be in the same namespace.
        alertmanagerConfigMatcherStrategy: { type: "None" },
      },
    }),
    ...(chosen.receive ? { additionalPrometheusRulesMap: missingClusterAlert } : {}),
    grafana: grafanaValues(facts, chosen.grafanaHost, chosen.login, chosen),
  };
}

function receiverSecret(username: string, url: string): ExpectedSecret {
  return {
    configKey: "metricsPassword",
    description: `password of ${username} at ${url}`,
    url,
    name: reportSecret,
    namespace,
    keys: { username, password: secretPlaceholder },
  };
}

function workloads(values: Values): Workload[] {
  const grafana = (values.grafana as { enabled?: boolean } | undefined)?.enabled !== false;
  return [
    { kind: "Deployment", name: "kube-prometheus-stack-operator" },
    { kind: "Deployment", name: "kube-prometheus-stack-kube-state-metrics" },
    { kind: "DaemonSet", name: "kube-prometheus-stack-prometheus-node-exporter", hostNetwork: true },
    ...(grafana ? deployments("kube-prometheus-stack-grafana") : []),
  ];
}
