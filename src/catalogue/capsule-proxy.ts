import { z } from "zod";
import { untrustedNamesProblem } from "../addons/acme.ts";
import { type ClusterFacts, chartVersionFor, defineAddon, type KubernetesObject } from "../addons/addon.ts";
import { addressNeed, issuerNeed } from "../addons/common-needs.ts";
import {
  disruptionBudgetOf,
  replicaSettings,
  replicasOf,
  serviceFamilies,
  spreadOverNodes,
} from "../addons/placement.ts";

const settings = replicaSettings.extend({
  /** Host names in its certificate. Unless `vault` signs it, it also contains those inside the cluster. @default kube.<domain of the cluster> */
  hostnames: z.array(z.string().min(1)).min(1).optional(),
  /** Whether it has its own address outside the cluster; otherwise it needs a route. @default true */
  loadBalancer: z.boolean().default(true),
  /**
   * cert-manager ClusterIssuer that signs its certificate, such as cluster-ca. @default the chart's own CA,
   * which clients must trust again every 60 days
   */
  issuer: z.string().min(1).optional(),
  /** Has no effect: capsule-proxy requests the user name of a token from the API server. @default email */
  usernameClaim: z.string().min(1).default("email"),
});

const namespace = "capsule-system";
const matchLabels = { "app.kubernetes.io/name": "capsule-proxy", "app.kubernetes.io/component": "proxy" };

export default defineAddon({
  description: "Kubernetes API for tenant owners, which lists only the resources of their tenants",
  tested: "process",
  sources: [
    "https://github.com/projectcapsule/capsule-proxy, v0.13.1 and v0.14.0: charts/capsule-proxy/values.yaml, templates/, crds/",
    "https://github.com/projectcapsule/capsule, v0.13.1, v0.14.0, v0.15.2 and v0.16.1: charts/capsule/Chart.yaml: the version of capsule-proxy that each requires",
  ],
  // Each version is the one that the matching version of Capsule requires.
  chart: {
    repository: "oci://ghcr.io/projectcapsule/charts",
    name: "capsule-proxy",
    version: chartVersionFor("kubernetes", { "1.31": "0.13.1", "1.33": "0.15.3", "1.34": "0.16.0" }),
  },
  // Each version belongs to the Capsule with the same minor version.
  kubernetes: { "0.13": { from: "1.31" }, "0.14 - 0.15": { from: "1.33" }, "0.16": { from: "1.34" } },
  namespace: { name: namespace, podSecurity: "restricted" },
  movable: true,
  settings,
  check: (_, { issuer }) => untrustedNamesProblem(issuer ?? "", "its names inside the cluster"),
  values: (facts, { replicas, loadBalancer, usernameClaim, ...chosen }) => ({
    replicaCount: replicasOf(facts, replicas),
    priorityClassName: "system-cluster-critical",
    topologySpreadConstraints: spreadOverNodes({ "app.kubernetes.io/name": "capsule-proxy" }),
    // Lists of all tenants pass through the proxy; the chart's default of 128 MiB is too low for a cluster in use.
    resources: { requests: { cpu: "50m", memory: "128Mi" }, limits: { cpu: "1", memory: "512Mi" } },
    // One replica reconciles the proxy's own objects; all replicas serve requests.
    options: { leaderElection: replicasOf(facts, replicas) > 1, oidcUsernameClaim: usernameClaim },
    certManager: {
      generateCertificates: true,
      issuer: chosen.issuer && { kind: "ClusterIssuer", name: chosen.issuer },
      certificate: {
        dnsNames: namesOf(facts, chosen.hostnames),
        // Omit the Service's names, because OpenBAO's roles only allow names in the cluster's domains.
        ...(chosen.issuer === "vault" ? { includeInternalServiceNames: false } : {}),
      },
    },
    service: loadBalancer
      ? { type: "LoadBalancer", annotations: dnsAnnotations(facts, chosen.hostnames) }
      : { type: "ClusterIP" },
    extraManifests: [
      ...(loadBalancer ? secondFamilyService(facts, chosen.hostnames) : []),
      ...disruptionBudgetOf(facts, replicasOf(facts, replicas), { name: "capsule-proxy", namespace, matchLabels }),
    ],
  }),
  needs: (_, { loadBalancer, issuer }) => [
    { capability: "crd:capsule.clastix.io" },
    { capability: "crd:cert-manager.io" },
    ...(issuer ? [issuerNeed(issuer, "issuer")] : []),
    ...(loadBalancer ? [addressNeed("set addons.capsule-proxy.settings.loadBalancer to false")] : []),
  ],
  definitions: { "capsule.clastix.io/v1beta1": { namespaced: ["ProxySetting"], clusterWide: ["GlobalProxySettings"] } },
  // The same label enables Capsule.
  selectedBy: [{ capsule: "true" }],
});

function namesOf({ domain }: ClusterFacts, hostnames?: string[]): string[] {
  return hostnames ?? (domain ? [`kube.${domain}`] : []);
}

/**
 * Returns the annotation that makes external-dns publish the host names. A downstream cluster gets none, because its
 * name resolves to the management cluster, which forwards requests.
 */
function dnsAnnotations(facts: ClusterFacts, hostnames?: string[]): Record<string, string> {
  const names = facts.clusterApi ? [] : namesOf(facts, hostnames);
  return names.length > 0 ? { "external-dns.alpha.kubernetes.io/hostname": names.join(",") } : {};
}

/** Service for the second address family; the chart's service has only the cluster's first family. */
function secondFamilyService(facts: ClusterFacts, hostnames?: string[]): KubernetesObject[] {
  return serviceFamilies(facts.addresses.serviceSubnets)
    .ipFamilies.slice(1)
    .map((family) => ({
      apiVersion: "v1",
      kind: "Service",
      metadata: {
        name: `capsule-proxy-${family.toLowerCase()}`,
        namespace,
        annotations: dnsAnnotations(facts, hostnames),
      },
      spec: {
        type: "LoadBalancer",
        ipFamilyPolicy: "SingleStack",
        ipFamilies: [family],
        selector: matchLabels,
        ports: [{ name: "proxy", port: 9001, protocol: "TCP", targetPort: 9001 }],
      },
    }));
}
