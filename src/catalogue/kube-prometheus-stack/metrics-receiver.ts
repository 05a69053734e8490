/**
 * Receives metrics from other clusters through a gateway with authentication.
 * Source: github.com/envoyproxy/gateway, v1.5: api/v1alpha1/basic_auth_types.go (htpasswd with SHA, key `.htpasswd`);
 * github.com/prometheus/prometheus: docs/querying/api.md: remote-write receiver below /api/v1/write.
 */
import { z } from "zod";
import { type ExpectedSecret, type KubernetesObject, secretPlaceholder, type Values } from "../../addons/addon.ts";
import { gatewayReference, httpRoute } from "../../addons/routes.ts";
import { dnsName } from "../../config/values.ts";
import type { ClusterFacts } from "../../model/facts.ts";

export const receiverSettings = z.strictObject({
  /** Gateway of envoy-gateway that terminates TLS. */
  gateway: gatewayReference,
  /** Host name for `report.url` in other clusters. @default metrics.<domain of the cluster> */
  host: dnsName.optional(),
});

export function reportersSecret(namespace: string): ExpectedSecret {
  return {
    configKey: "metricsReporters",
    random: "htpasswd",
    description: "users that can send metrics, one per line, as created by htpasswd -s",
    name: "metrics-reporters",
    namespace,
    keys: { ".htpasswd": secretPlaceholder },
  };
}

/**
 * Alert for a cluster that has stopped sending metrics, because other rules do not fire without data. It fires for a
 * day. A separate text for each cluster would need templates, which Sveltos would evaluate; the label `cluster` names
 * the cluster.
 */
export const missingClusterAlert: Values = {
  "cluster-reports": {
    groups: [
      {
        name: "cluster-reports",
        rules: [
          {
            alert: "ClusterNotReporting",
            expr: 'group by (cluster) (last_over_time(up{job="apiserver"}[1d])) unless group by (cluster) (up{job="apiserver"})',
            for: "10m",
            labels: { severity: "critical" },
            annotations: {
              summary: "A cluster that sent metrics within the last day no longer does.",
              description:
                "It is down, cannot reach this cluster, or fails to authenticate. For a deleted cluster, the alert fires for a day.",
            },
          },
        ],
      },
    ],
  },
};

export function metricsReceiver(
  { domain }: ClusterFacts,
  namespace: string,
  { gateway, host }: z.output<typeof receiverSettings>,
): KubernetesObject[] {
  const name = "metrics-receiver";
  const hostname = host ?? `metrics.${domain}`;
  const matches = [{ path: { type: "Exact", value: "/api/v1/write" }, method: "POST" }];
  return [
    httpRoute({ name, namespace, hostname, port: 9090, matches }, gateway, "kube-prometheus-stack-prometheus"),
    {
      apiVersion: "gateway.envoyproxy.io/v1alpha1",
      kind: "SecurityPolicy",
      metadata: { name, namespace },
      spec: {
        targetRefs: [{ group: "gateway.networking.k8s.io", kind: "HTTPRoute", name }],
        basicAuth: { users: { name: reportersSecret(namespace).name } },
      },
    },
  ];
}
