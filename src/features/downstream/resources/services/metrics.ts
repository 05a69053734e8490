/**
 * The route on which the central Prometheus receives the metrics of downstream clusters, each with a generated password.
 * Source: github.com/envoyproxy/gateway, v1.5: api/v1alpha1/basic_auth_types.go (only SHA);
 * github.com/external-secrets/external-secrets, v2.9.0: runtime/template/v2/sprig/crypto.go (`htpasswd`).
 */

import type { z } from "zod";
import { type gatewayReference, httpRoute } from "../../../../addons/routes.ts";
import { servicesNamespace as namespace } from "../../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { combined } from "./secrets.ts";

const name = "downstream-metrics";
const prometheus = { name: "kube-prometheus-stack-prometheus", namespace: "monitoring" };

export const metricsPath = "/downstream/api/v1/write";

/** @param passwords names of their sources, by cluster */
export function metricsRoute(
  { host, gateway }: { host: string; gateway: z.output<typeof gatewayReference> },
  passwords: Readonly<Record<string, string>>,
): KubernetesObject[] {
  const group = "gateway.networking.k8s.io";
  const users = Object.entries(passwords).map(([user, key]) => `{{ htpasswd "${user}" (index . "${key}") "sha" }}\n`);
  const rule = {
    matches: [{ path: { type: "Exact", value: metricsPath }, method: "POST" }],
    filters: [
      { type: "URLRewrite", urlRewrite: { path: { type: "ReplaceFullPath", replaceFullPath: "/api/v1/write" } } },
    ],
    backendRefs: [{ ...prometheus, port: 9090 }],
  };
  return [
    ...combined(name, Object.values(passwords), { ".htpasswd": users.join("") }),
    {
      apiVersion: "gateway.envoyproxy.io/v1alpha1",
      kind: "SecurityPolicy",
      metadata: { name, namespace },
      spec: { targetRefs: [{ group, kind: "HTTPRoute", name }], basicAuth: { users: { name } } },
    },
    httpRoute({ name, namespace, hostname: host, port: 9090, ...rule }, gateway),
    {
      apiVersion: `${group}/v1beta1`,
      kind: "ReferenceGrant",
      metadata: { name, namespace: prometheus.namespace },
      spec: {
        from: [{ group, kind: "HTTPRoute", namespace }],
        to: [{ group: "", kind: "Service", name: prometheus.name }],
      },
    },
  ];
}
