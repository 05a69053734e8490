import { z } from "zod";
import { defineAddon, type Problem, secretPlaceholder } from "../addons/addon.ts";
import { disruptionBudgetOf, replicaSettings, replicasOf } from "../addons/placement.ts";
import { forbiddenPathProblems } from "../addons/url-paths.ts";
import { certificateName } from "../config/values.ts";
import { imageParts } from "../model/defaults/images.ts";

const settings = replicaSettings.extend({
  /** Account ID at Cloudflare. */
  account: z.string().min(1),
  /** Name of the tunnel. @default the cluster's name */
  tunnelName: z.string().min(1).optional(),
  /** ID of the tunnel, as returned by `cloudflared tunnel create`; its secret is `orrery:cloudflareTunnelSecret`. */
  tunnelId: z.guid(),
  /** Host names that the tunnel serves. The first match applies; other requests return 404. */
  ingress: z
    .array(
      z.strictObject({
        /** `app.example.net` or `*.example.net`. */
        hostname: certificateName,
        /** Target of the requests: `https://public.envoy-gateway-system.svc:443`. */
        service: z.string().min(1),
        /**
         * Settings for connections to the service, as in Cloudflare's documentation: `{ noTLSVerify: true }`. @default
         * none
         */
        originRequest: z.record(z.string(), z.unknown()).optional(),
      }),
    )
    .min(1),
});

const name = "cloudflared";
const namespace = "cloudflared";

export default defineAddon({
  description: "Cloudflare Tunnel, which makes services available on the Internet without an open port",
  actsOutside: () => "takes requests from the tunnel",
  tested: "objects",
  sources: [
    "https://github.com/cloudflare/helm-charts, cloudflare-tunnel-0.3.2 (2024.8.3): charts/cloudflare-tunnel/values.yaml, templates/; no Kubernetes version is named",
    "https://github.com/cloudflare/cloudflared, 2026.8.2: README.md: versions of the last year are supported; ingress/origin_service.go: server name",
  ],
  chart: { repository: "https://cloudflare.github.io/helm-charts", name: "cloudflare-tunnel", version: "0.3.2" },
  namespace: { name: namespace, podSecurity: "restricted" },
  movable: true,
  settings,
  example: {
    account: "0123456789abcdef",
    tunnelId: "6ff42ae2-765d-4adf-8112-31c55c1551ef",
    ingress: [{ hostname: "*.example.net", service: "https://public.envoy-gateway-system.svc:443" }],
  },
  // Two clusters must not share a tunnel. Cloudflare treats all connectors of a tunnel as replicas, and sends a request
  // to any of them, whatever its host name.
  // Source: github.com/cloudflare/cloudflare-docs, "Tunnel availability and failover".
  owns: ({ name: cluster }, { tunnelId }) => [
    {
      system: `tunnel ${tunnelId.toLowerCase()}`,
      parts: [""],
      harm: (others) => `takes requests that are meant for ${others}, because both have the tunnelId ${tunnelId}`,
      fix: () =>
        `unless the tunnel is this cluster's, run \`cloudflared tunnel create ${cluster}\`, set the new tunnel's ID and secret, and point this cluster's host names at it`,
    },
  ],
  hazards: (_, { ingress }) =>
    ingress.flatMap(({ service }, index) => targetProblems(`ingress[${index}].service`, service)),
  check: (_, { ingress }, others) => {
    const envoy = others?.["envoy-gateway"] as { gateway?: { name: string; issuer: string } } | undefined;
    const own = envoy?.gateway?.name;
    const help = own ? { allowed: `the gateway ${own}` } : { hint: "set addons.envoy-gateway.settings.gateway" };
    const issuer = envoy?.gateway?.issuer ?? "";
    return ingress.flatMap(({ service, originRequest = {} }, index): Problem[] => {
      const name = gatewayIn(service);
      if (name === own && ["cluster-ca", "vault"].includes(issuer) && !originRequest.noTLSVerify) {
        const message = `must be set, because cloudflared does not trust the gateway's issuer ${issuer}`;
        const hint = "or set addons.envoy-gateway.settings.gateway.issuer to acme";
        return [{ path: `ingress[${index}].originRequest.noTLSVerify`, message, allowed: "true", hint }];
      }
      // Services of gateways that users create begin with `envoy-`, and are accepted without a check.
      if (!envoy || !name || name.startsWith("envoy-") || name === own) return [];
      const message = "refers to a gateway that envoy-gateway does not create";
      return [{ path: `ingress[${index}].service`, value: service, message, ...help }];
    });
  },
  values: (facts, { tunnelName, ingress, replicas }) => ({
    fullnameOverride: name,
    // The Secret contains the other credentials.
    cloudflare: { tunnelName: tunnelName ?? facts.name, secretName: name, ingress: ingress.map(withServerName) },
    // The chart's default image is from 2024, and Cloudflare supports versions for one year.
    image: imageParts("cloudflared", facts),
    replicaCount: replicasOf(facts, replicas),
    podSecurityContext: { seccompProfile: { type: "RuntimeDefault" } },
    resources: { requests: { cpu: "20m", memory: "64Mi" }, limits: { memory: "256Mi" } },
  }),
  objects: (facts, { replicas }) =>
    disruptionBudgetOf(facts, replicasOf(facts, replicas), {
      name,
      namespace,
      matchLabels: { "app.kubernetes.io/instance": name },
    }),
  secrets: ({ name: cluster }, { account, tunnelName, tunnelId }) => [
    {
      configKey: "cloudflareTunnelSecret",
      description: "secret of the Cloudflare tunnel, from its credentials file",
      name,
      namespace,
      keys: {
        "credentials.json": JSON.stringify({
          AccountTag: account,
          TunnelID: tunnelId,
          TunnelName: tunnelName ?? cluster,
          TunnelSecret: secretPlaceholder,
        }),
      },
    },
  ],
});

function gatewayIn(service: string): string | undefined {
  return /^https:\/\/([^/.]+)\.envoy-gateway-system\.svc\b/.exec(service)?.[1];
}

/**
 * Sets the TLS server name of a rule that targets a gateway of envoy-gateway. The gateway only accepts the names that
 * it serves, and cloudflared would send the name of the Service.
 */
function withServerName(rule: z.output<typeof settings>["ingress"][number]) {
  const { hostname, service, originRequest } = rule;
  if (!gatewayIn(service)) return rule;
  return { ...rule, originRequest: { originServerName: hostname.replace("*", name), ...originRequest } };
}

/**
 * Reports a target that cloudflared rejects.
 * Source: ingress/ingress.go of cloudflared. A single word can be a built-in service, such as `hello_world`.
 */
function targetProblems(path: string, service: string): Problem[] {
  if (/^(unix(\+tls)?:|http_status:|[a-z_-]+$)/.test(service)) return [];
  if (service.includes("://")) return forbiddenPathProblems(path, service, "cloudflared");
  return [{ path, value: service, message: "has no scheme", allowed: 'a URL such as "http://app.apps.svc:8080"' }];
}
