import { z } from "zod";
import { untrustedNamesProblem } from "../../addons/acme.ts";
import { defineAddon, type ExpectedSecret, type KubernetesObject, secretPlaceholder } from "../../addons/addon.ts";
import { addressNeed, issuerNeed, missingHost } from "../../addons/common-needs.ts";
import { serviceFamilies } from "../../addons/placement.ts";
import { problemIf } from "../../config/problems.ts";
import { dnsName } from "../../config/values.ts";
import type { ClusterFacts } from "../../model/facts.ts";
import {
  agentAuthority,
  agentCertificate,
  agentNamespace as namespace,
  reloadAnnotation,
  reloaderNeed,
} from "./agents.ts";

const settings = z.strictObject({
  /** Host name for agents. @default argocd-agent.<domain of the cluster> */
  host: dnsName.optional(),
  /** cert-manager ClusterIssuer whose CA also signs the agents' certificates. @default vault */
  issuer: z.string().min(1).default("vault"),
});

const name = "argocd-agent-principal";
const serverSecret = "argocd-agent-principal-tls";
const proxySecret = "argocd-agent-resource-proxy-tls";
const sharedClient = "argocd-agent-shared-client";

export default defineAddon({
  description: "shows and manages the applications of other clusters that run argocd-agent",
  tested: "process",
  sources: [
    "https://github.com/argoproj-labs/argocd-agent, acb60cd (chart 0.3.2, v0.8.1): install/helm-repo/argocd-agent-principal: values.yaml, templates/",
    "https://github.com/argoproj-labs/argocd-agent, acb60cd: docs/configuration/tls-certificates.md, docs/user-guide/self-registration.md, .github/workflows/release-principal-chart.yaml: chart in oci://ghcr.io/argoproj-labs/argocd-agent",
    "https://github.com/argoproj-labs/argocd-agent, v0.8.1: principal/listen.go, event.go, registration/, internal/tlsutil/kubernetes.go",
  ],
  chart: { repository: "oci://ghcr.io/argoproj-labs/argocd-agent", name: "argocd-agent-principal", version: "0.3.2" },
  namespace: { name: namespace },
  namespaceReason: "Orrery creates its objects there",
  settings,
  check: ({ domain }, { host, issuer }) => [
    ...problemIf(!host && !domain, missingHost("host")),
    ...untrustedNamesProblem(issuer, "the certificates that identify its agents"),
  ],
  values: () => ({
    fullnameOverride: name,
    podAnnotations: reloadAnnotation(serverSecret, proxySecret),
    priorityClassName: "system-cluster-critical",
    resources: { requests: { cpu: "100m", memory: "256Mi" }, limits: { memory: "1Gi" } },
    // The chart cannot configure address families, so the service for agents is a separate object.
    service: { type: "ClusterIP" },
    principal: {
      // Agents connect from outside and are identified by the names in their certificates.
      listen: { host: "" },
      tls: { clientCert: { require: true, matchSubject: true }, server: { rootCaSecretName: agentAuthority.name } },
      // One namespace for each agent, which the principal only creates for autonomous agents.
      allowedNamespaces: "*",
      namespaceCreate: { enable: true },
      resourceProxy: { enabled: true, ca: { secretName: sharedClient } },
      // Only Argo CD would use the Redis proxy, and only if it were configured to, so the proxy is disabled.
      redisProxy: { enabled: false },
      additionalArgs: [
        "--enable-self-cluster-registration",
        `--self-registration-client-cert-secret=${sharedClient}`,
        // Agents ping every 50 seconds. By default, gRPC disconnects idle clients that ping more often than every 5 minutes.
        "--keepalive-min-interval=30s",
        // `redisProxy.enabled` only removes the Service. Any pod could still use the port, despite the network policy of Redis.
        "--disable-redis-proxy",
      ],
    },
  }),
  // The applications of an agent are in its namespace, which Argo CD hides by default, so its server gets a flag to
  // show them. The parameter `application.namespaces` would also apply to the controller, which must leave them to the
  // agents.
  // Source: github.com/argoproj/argo-cd, v3.4.4: server/application/application.go, controller/appcontroller.go.
  valuesOfOthers: () => ({ argocd: { server: { extraArgs: ["--application-namespaces=*"] } } }),
  objectsBefore: ({ domain }, { host, issuer }) => [
    agentCertificate(serverSecret, issuer, host ?? `argocd-agent.${domain}`),
    // The cluster's own CA is enough here, because traffic between Argo CD and the principal stays in the cluster.
    agentCertificate(proxySecret, "cluster-ca", "argocd-agent-resource-proxy"),
    // Valid for ten years: the principal copies this certificate into the Secret of each agent's cluster once, and
    // never updates that copy.
    agentCertificate(sharedClient, "cluster-ca", sharedClient, { days: 3650 }),
  ],
  objects: (facts, { host }) => [publicService(facts, host ?? `argocd-agent.${facts.domain}`)],
  needs: (_, { issuer }) => [
    addressNeed(),
    { capability: "crd:cert-manager.io" },
    issuerNeed(issuer, "issuer"),
    reloaderNeed,
    // Signs the certificates for traffic inside the cluster.
    { capability: "cluster-issuer:cluster-ca" },
    { capability: "crd:argoproj.io" },
  ],
  provides: () => ["argocd-agent-principal"],
  secrets: () => [agentAuthority, tokenKey],
});

const tokenKey: ExpectedSecret = {
  configKey: "argocdAgentTokenKey",
  random: "rsa",
  description: "RSA key in PKCS #8 that signs the tokens of agents: openssl genpkey -algorithm RSA",
  name: "argocd-agent-jwt",
  namespace,
  keys: { "jwt.key": secretPlaceholder },
};

/**
 * Returns the load-balancer Service for agents. It has all address families of the cluster, because an agent's cluster
 * may have only one.
 */
function publicService({ addresses }: ClusterFacts, host: string): KubernetesObject {
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: {
      name: `${name}-outside`,
      namespace,
      // Pulumi already waits for the Deployment.
      annotations: { "external-dns.alpha.kubernetes.io/hostname": host, "pulumi.com/skipAwait": "true" },
    },
    spec: {
      type: "LoadBalancer",
      ...serviceFamilies(addresses.serviceSubnets),
      selector: { "app.kubernetes.io/name": name, "app.kubernetes.io/component": "principal" },
      ports: [{ name: "https", port: 443, protocol: "TCP", targetPort: 8443 }],
    },
  };
}
