/** Common parts of the add-ons argocd-agent and argocd-agent-principal. */
import { type ExpectedSecret, type KubernetesObject, type Need, secretPlaceholder } from "../../addons/addon.ts";

/** The namespace of the add-on argocd, which creates it. */
export const agentNamespace = "argocd";

/** The Secret with the CA certificate. It omits the private key, which agents do not need. */
export const agentAuthority: ExpectedSecret = {
  configKey: "argocdAgentAuthority",
  description: "CA certificate for the principal and its agents, in PEM",
  name: "argocd-agent-ca",
  namespace: agentNamespace,
  keys: { "ca.crt": secretPlaceholder },
};

/**
 * Requires Reloader, because agents and the principal read their certificates only when they start. Without restarts,
 * they would lose their connection when the first certificate expires.
 */
export const reloaderNeed: Need = { capability: "reloader", anytime: true };

export function reloadAnnotation(...secrets: string[]): Record<string, string> {
  return { "secret.reloader.stakater.com/reload": [...secrets, agentAuthority.name].join() };
}

/** Certificate for mutual TLS; the principal identifies an agent by the name in it. */
export function agentCertificate(
  secretName: string,
  issuer: string,
  dnsName: string,
  { usages = ["server auth", "client auth"], days = 90 }: { usages?: string[]; days?: number } = {},
): KubernetesObject {
  return {
    apiVersion: "cert-manager.io/v1",
    kind: "Certificate",
    metadata: { name: secretName, namespace: agentNamespace },
    spec: {
      secretName,
      commonName: dnsName,
      dnsNames: [dnsName],
      usages,
      duration: `${24 * days}h`,
      renewBefore: "720h",
      privateKey: { algorithm: "RSA", size: 4096 },
      issuerRef: { group: "cert-manager.io", kind: "ClusterIssuer", name: issuer },
    },
  };
}
