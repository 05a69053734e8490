/**
 * The certificate authorities that nodes use and accept.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/controllers/secrets/{api,root}.go and
 * k8s/kubelet_service.go.
 */
import { type ClientCredentials, decode, isExpired, issuedBy, trusts } from "./client-credentials.ts";
import type { ConfigurationFacts, TalosPart } from "./state.ts";

/** Keys in `authorities`. The issuer is also accepted. */
interface Trust {
  issuer: string;
  accepted: string[];
}

export function talosTrust({ osCa, acceptedOsCas = [], fromTrustd }: ConfigurationFacts): Trust {
  return fromTrustd ?? { issuer: osCa, accepted: [...acceptedOsCas, osCa] };
}

export function kubernetesCas({ kubernetesCa, acceptedKubernetesCas = [] }: ConfigurationFacts): string[] {
  return [...acceptedKubernetesCas, kubernetesCa];
}

/**
 * Adds the certificates that a running node gets from a control plane when its configuration changes. A worker's Talos
 * API always does; a kubelet only does if its node no longer accepts the issuer of its certificate.
 */
export function withIssued(facts: ConfigurationFacts, before: ConfigurationFacts | undefined, part: TalosPart) {
  if (!before) return facts;
  const [other] = controlPlanesOf(part, facts);
  const signer = facts.role === "controlplane" ? facts : other;
  const had = before.kubeletCa ?? before.kubernetesCa;
  const kubeletCa = kubernetesCas(facts).includes(had) ? had : (signer?.kubernetesCa ?? had);
  const hasChanged =
    JSON.stringify([facts.osCa, facts.acceptedOsCas]) !== JSON.stringify([before.osCa, before.acceptedOsCas]);
  const reachesTrustd = signer && talosTrust(facts).accepted.includes(signer.osCa);
  const renewed = reachesTrustd ? talosTrust(signer) : talosTrust(before);
  const fromTrustd = facts.role === "worker" && (hasChanged ? renewed : before.fromTrustd);
  return {
    ...facts,
    ...(kubeletCa === facts.kubernetesCa ? {} : { kubeletCa }),
    ...(fromTrustd ? { fromTrustd } : {}),
  };
}

/** Returns the nodes of a cluster whose kubelet and every running API server refuse each other. */
export function lockedOutKubelets(clusterId: string, part: TalosPart): string[] {
  const servers = controlPlanesOf(part, { clusterId });
  const works = (node: ConfigurationFacts, server: ConfigurationFacts) =>
    kubernetesCas(server).includes(node.kubeletCa ?? node.kubernetesCa) &&
    kubernetesCas(node).includes(server.kubernetesCa);
  return Object.values(part.machines).flatMap(({ active }) =>
    active?.clusterId === clusterId && servers.length > 0 && !servers.some((server) => works(active, server))
      ? active.nodeName
      : [],
  );
}

/** Returns the error of a client of an API server; undefined if they accept each other. */
export function kubernetesRefusal(server: ConfigurationFacts, client: ClientCredentials, part: TalosPart) {
  if (!trusts(client.caCertificate, part.authorities[server.kubernetesCa] ?? "")) {
    return "tls: failed to verify certificate: x509: certificate signed by unknown authority";
  }
  const certificate = decode(client.clientCertificate);
  const isKnown = kubernetesCas(server).some((key) => issuedBy(certificate, part.authorities[key] ?? ""));
  return isKnown && !isExpired(client.clientCertificate) ? undefined : "Unauthorized";
}

function controlPlanesOf({ machines }: TalosPart, { clusterId }: { clusterId: string }): ConfigurationFacts[] {
  return Object.values(machines).flatMap(({ phase, active }) =>
    phase === "running" && active?.role === "controlplane" && active.clusterId === clusterId ? active : [],
  );
}
