import { isIP } from "node:net";
import { z } from "zod";
import { acmeIssuer, acmeSettings, cloudflareToken } from "../addons/acme.ts";
import { acmeServerCheck } from "../addons/acme-check.ts";
import { chartVersionFor, defineAddon, deployments, type KubernetesObject, type Problem } from "../addons/addon.ts";
import { inRange } from "../addons/charts/version-range.ts";
import { authorityNeed } from "../addons/common-needs.ts";
import { budgetValues, replicaSettings, replicasOf, spreadOverNodes } from "../addons/placement.ts";
import { gatewayApiNeed, gatewayNeed } from "../addons/routes.ts";
import { missingPathWarnings } from "../addons/url-paths.ts";
import { nameServer } from "../config/values.ts";
import type { ClusterFacts } from "../model/facts.ts";
import { appRoleAccess, appRoleProblems, appRoleSettings, vaultSecrets, vaultUrlWarnings } from "./openbao/app-role.ts";
import { kubernetesLogin, loginAccount, tokenRequester, vaultAuthority } from "./openbao/vault-login.ts";

const vault = appRoleSettings.extend({
  /**
   * Path that signs certificates: mount and role.
   * @default pki/sign/cluster-<name of the cluster>, or pki/sign/downstream-<name of the cluster> for a service account
   */
  path: z.string().min(1).optional(),
});

/** A DNS server's address or URL. It must not contain a comma, because the chart joins the servers with commas. */
const dnsServer = z.string().refine((text) => {
  if (text.startsWith("https://")) return URL.canParse(text) && !/[\s,]/.test(text);
  const [, ipv4, ipv6, port = 53] = /^(?:([\d.]+)|\[(.*:.*)\]):(\d+)$/.exec(text) ?? [];
  return nameServer.safeParse(ipv4 ?? ipv6 ?? text).success && Number(port) > 0 && Number(port) < 65_536;
}, 'an address that pods can reach, such as "192.168.1.1" or "[fd00::1]:5353", or a URL such as "https://dns.example.net/dns-query"');

const settings = replicaSettings.extend({
  /** Issues certificates for gateways. @default true */
  gatewayApi: z.boolean().default(true),
  /** Creates the issuer `cluster-ca`, the cluster's own certificate authority. @default true */
  clusterCa: z.boolean().default(true),
  /** Issuer `acme`. @default none */
  acme: acmeSettings.optional(),
  /**
   * DNS servers on which cert-manager looks for the records of DNS-01 challenges: `192.168.1.1`, `192.168.1.1:5353`, or
   * a URL for DNS over HTTPS. They must return your zones as the Internet sees them, so don't use one that has an
   * internal copy. @default Cloudflare and Quad9 over HTTPS
   */
  dnsServers: z.array(dnsServer).min(1).optional(),
  /** Issuer `vault`, which signs with Vault or OpenBAO. @default none */
  vault: vault.optional(),
});

const namespace = "cert-manager";
const apiVersion = "cert-manager.io/v1";

export default defineAddon({
  description: "certificates from the cluster's own CA, ACME, Vault or OpenBAO",
  tested: "pods",
  sources: [
    "https://github.com/cert-manager/cert-manager, v1.19.6 and v1.21.4: deploy/charts/cert-manager/values.yaml",
    "https://cert-manager.io/docs/releases/: Kubernetes versions",
    "https://cert-manager.io/docs/configuration/: ClusterIssuer of type selfSigned, ca and acme",
    "https://github.com/cert-manager/cert-manager, v1.19.6: pkg/apis/certmanager/v1/types_issuer.go: VaultIssuer",
  ],
  chart: {
    repository: "https://charts.jetstack.io",
    name: "cert-manager",
    version: chartVersionFor("kubernetes", {
      "1.31": "v1.19.6",
      "1.32": "v1.20.5",
      "1.33": "v1.21.4",
      "1.34": "v1.22.0",
    }),
  },
  kubernetes: {
    "1.18": { from: "1.29", to: "1.33" },
    "1.19": { from: "1.31", to: "1.35" },
    "1.20": { from: "1.32", to: "1.35" },
    "1.21": { from: "1.33", to: "1.36" },
    "1.22": { from: "1.34", to: "1.38" },
  },
  // Source: cert-manager.io/docs/releases/upgrading/upgrading-1.21-1.22.
  stepWarning: (from, to) =>
    inRange(from, "<1.22") && inRange(to, ">=1.22")
      ? "from 1.22 on, ECDSA certificates without privateKey.size get P-384 keys when they are renewed, and the webhook rejects duplicate DNS names"
      : undefined,
  namespace: { name: namespace, podSecurity: "restricted" },
  namespaceReason: "other add-ons read its certificate authorities there",
  settings,
  example: { acme: { email: "admin@example.net", solver: { type: "cloudflare" } } },
  warnings: (_, { acme, vault: server }) => [
    // The ACME directories of step-ca, Vault and OpenBAO are below /acme, so a URL that ends there is incomplete.
    ...missingPathWarnings("acme.server", acme?.server, "/directory", /\/acme$/),
    ...vaultUrlWarnings("vault.url", server?.url),
  ],
  check: (_, { vault: server, gatewayApi, acme }, others) => [
    ...(server ? appRoleProblems(server) : []),
    ...(gatewayApi ? [] : gatewayProblems(acme, others?.["envoy-gateway"])),
  ],
  values: (facts, { replicas, gatewayApi, dnsServers }) => {
    const replicaCount = replicasOf(facts, replicas);
    const shared = (component: string) => ({
      replicaCount,
      resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } },
      podDisruptionBudget: budgetValues(facts, replicaCount),
      topologySpreadConstraints: spreadOverNodes({
        "app.kubernetes.io/instance": "cert-manager",
        "app.kubernetes.io/component": component,
      }),
    });
    return {
      // Objects of cert-manager cannot be applied while its webhook is unavailable.
      global: { priorityClassName: "system-cluster-critical" },
      // Keeps the CRDs when the chart is uninstalled: deleting them would delete all certificates.
      crds: { enabled: true, keep: true },
      ...shared("controller"),
      webhook: shared("webhook"),
      cainjector: shared("cainjector"),
      config: {
        apiVersion: "controller.config.cert-manager.io/v1alpha1",
        kind: "ControllerConfiguration",
        enableGatewayAPI: gatewayApi,
      },
      // This annotation restarts the controller when `gatewayApi` changes. The controller reads its configuration only
      // when it starts, and the chart does not restart it.
      ...(gatewayApi ? {} : { podAnnotations: { "orrery/gateway-api": "false" } }),
      // Check challenges with public DNS, as certificate authorities do. The cluster's DNS can return internal records
      // for split zones.
      dns01RecursiveNameserversOnly: true,
      dns01RecursiveNameservers: dnsServers?.map(withPort).join() ?? publicDns(facts),
    };
  },
  objects: (facts, chosen) => [
    ...(chosen.clusterCa ? clusterCa(facts.name) : []),
    ...(chosen.acme ? [acmeIssuer(chosen.acme)] : []),
    ...(chosen.vault?.login === "kubernetes"
      ? [...loginAccount(namespace), ...tokenRequester(namespace, "cert-manager")]
      : []),
    ...(chosen.vault ? [vaultIssuer(facts, chosen.vault)] : []),
  ],
  needs: (_, { gatewayApi, acme: account, vault: server }) => [
    ...(gatewayApi ? [gatewayApiNeed("or set addons.cert-manager.settings.gatewayApi to false")] : []),
    ...(account?.solver.type === "gateway"
      ? [gatewayNeed({ name: account.solver.gateway, namespace: account.solver.namespace }, "acme.solver.gateway")]
      : []),
    ...authorityNeed(server?.authoritySecret, "vault.authoritySecret"),
  ],
  provides: (_, chosen) => [
    "crd:cert-manager.io",
    ...(chosen.clusterCa
      ? ["cluster-issuer:self-signed", "cluster-issuer:cluster-ca", "secret:cert-manager/cluster-ca"]
      : []),
    ...(chosen.acme ? ["cluster-issuer:acme"] : []),
    ...(chosen.vault ? ["cluster-issuer:vault"] : []),
  ],
  definitions: {
    "cert-manager.io/v1": {
      namespaced: ["Certificate", "CertificateRequest", "Issuer"],
      clusterWide: ["ClusterIssuer"],
    },
    "acme.cert-manager.io/v1": { namespaced: ["Challenge", "Order"] },
  },
  remaining: [acmeServerCheck],
  workloads: () => deployments("cert-manager", "cert-manager-cainjector", "cert-manager-webhook"),
  secrets: (_, chosen) => [
    ...(chosen.acme?.solver.type === "cloudflare" ? [cloudflareToken] : []),
    ...vaultSecrets(namespace, chosen.vault),
  ],
});

/** Reports settings that have no effect without the Gateway API. */
function gatewayProblems(acme: z.output<typeof settings>["acme"], envoy: unknown): Problem[] {
  const users = [
    ...(acme?.solver.type === "gateway" ? ["acme.solver"] : []),
    ...((envoy as { gateway?: unknown } | undefined)?.gateway ? ["the gateway of envoy-gateway"] : []),
  ];
  if (users.length === 0) return [];
  return [{ path: "gatewayApi", value: false, message: `is needed for ${users.join(" and ")}`, allowed: "true" }];
}

/** Adds port 53 to a bare IP address, because cert-manager does not start with an address that has no port. */
function withPort(server: string): string {
  if (!isIP(server)) return server;
  return server.includes(":") ? `[${server}]:53` : `${server}:53`;
}

/** Returns the DNS servers of Cloudflare and Quad9, with IPv6 addresses if pods have no IPv4. */
function publicDns({ addresses }: ClusterFacts): string {
  const hasIpv4 = addresses.podSubnets.some((cidr) => !cidr.includes(":"));
  const servers = hasIpv4 ? ["1.1.1.1", "9.9.9.9"] : ["[2606:4700:4700::1111]", "[2620:fe::fe]"];
  return servers.map((server) => `https://${server}/dns-query`).join();
}

function clusterCa(cluster: string): KubernetesObject[] {
  return [
    { apiVersion, kind: "ClusterIssuer", metadata: { name: "self-signed" }, spec: { selfSigned: {} } },
    {
      apiVersion,
      kind: "Certificate",
      metadata: { name: "cluster-ca", namespace },
      spec: {
        isCA: true,
        commonName: `${cluster} cluster CA`,
        secretName: "cluster-ca",
        duration: "87600h",
        renewBefore: "8760h",
        privateKey: { algorithm: "ECDSA", size: 256, rotationPolicy: "Never" },
        issuerRef: { group: "cert-manager.io", kind: "ClusterIssuer", name: "self-signed" },
      },
    },
    { apiVersion, kind: "ClusterIssuer", metadata: { name: "cluster-ca" }, spec: { ca: { secretName: "cluster-ca" } } },
  ];
}

function vaultIssuer({ name: cluster, addresses }: ClusterFacts, chosen: z.output<typeof vault>): KubernetesObject {
  const isAppRole = chosen.login === "approle";
  const role = isAppRole ? `cluster-${cluster}` : kubernetesLogin.mountOf(cluster);
  const { authoritySecret, privateAuthority, path = `pki/sign/${role}`, mount = role } = chosen;
  const own = privateAuthority ? { name: vaultAuthority(namespace).name, key: "ca.crt" } : undefined;
  const caBundleSecretRef = authoritySecret ? { name: authoritySecret, key: "tls.crt" } : own;
  // Vault sends the token to the cluster's API server, whose audience on Talos is the cluster endpoint.
  const serviceAccountRef = { name: kubernetesLogin.account, audiences: [addresses.endpoint] };
  const auth = { kubernetes: { mountPath: `/v1/auth/${mount}`, role: namespace, serviceAccountRef } };
  return {
    apiVersion,
    kind: "ClusterIssuer",
    metadata: { name: "vault" },
    spec: { vault: appRoleAccess(cluster, chosen, { path, caBundleSecretRef, ...(isAppRole ? {} : { auth }) }) },
  };
}
