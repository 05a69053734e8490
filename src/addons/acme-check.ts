/**
 * Finds the certificates of a previous ACME server, such as Let's Encrypt's staging environment. cert-manager reissues
 * a certificate if its issuer has another name, but not if the issuer has changed. It keeps the ACME Order of the
 * current revision, which shows the server that issued it.
 * Source: github.com/cert-manager/cert-manager, v1.21.1: internal/controller/certificates/policies/policies.go,
 * pkg/controller/certificaterequests/acme/acme.go, pkg/issuer/acme/setup.go.
 */
import type { ClusterView, Finding } from "./addon.ts";

interface Issuer {
  metadata: { name: string; generation?: number };
  spec?: { acme?: { server?: string } };
  status?: { acme?: { uri?: string }; conditions?: { observedGeneration?: number }[] };
}

interface Order {
  metadata: { namespace: string; annotations?: Record<string, string> };
  status?: { url?: string; state?: string };
}

interface Certificate {
  metadata: { name: string; namespace: string };
  spec: { issuerRef: { name: string; kind?: string } };
  status?: { revision?: number };
}

export async function acmeServerCheck({ list }: ClusterView): Promise<Finding[]> {
  const issuer = (await list<Issuer>("clusterissuers.cert-manager.io")).find(
    ({ metadata }) => metadata.name === "acme",
  );
  const server = hostOf(issuer?.spec?.acme?.server);
  if (!issuer || !server) return [];
  const [certificates, orders] = await Promise.all([
    list<Certificate>("certificates.cert-manager.io"),
    list<Order>("orders.acme.cert-manager.io"),
  ]);
  return certificates.flatMap((certificate): Finding | [] => {
    const { metadata, spec } = certificate;
    if (spec.issuerRef.kind !== "ClusterIssuer" || spec.issuerRef.name !== issuer.metadata.name) return [];
    const host = hostOf(orders.find((order) => isCurrentOrder(order, certificate))?.status?.url);
    if (!host || host === server || host === accountHost(issuer)) return [];
    return {
      kind: "addon-setting",
      subject: `Certificate ${metadata.namespace}/${metadata.name}`,
      reason: `the certificate was issued by ${host}, but the issuer acme now uses ${server}`,
      next: () => "renew it: docs/traffic.md#change-the-acme-server",
    };
  });
}

function isCurrentOrder({ metadata: { namespace, annotations }, status }: Order, certificate: Certificate): boolean {
  return (
    status?.state === "valid" &&
    namespace === certificate.metadata.namespace &&
    annotations?.["cert-manager.io/certificate-name"] === certificate.metadata.name &&
    Number(annotations["cert-manager.io/certificate-revision"]) === certificate.status?.revision
  );
}

/**
 * Returns the host of the issuer's ACME account, which can differ from the host of the directory URL. Returns undefined
 * right after an edit, while the status still describes the previous account.
 */
function accountHost({ metadata, status }: Issuer): string | undefined {
  const isCurrent = status?.conditions?.some(({ observedGeneration }) => observedGeneration === metadata.generation);
  return isCurrent ? hostOf(status?.acme?.uri) : undefined;
}

function hostOf(url = ""): string | undefined {
  return URL.canParse(url) ? new URL(url).host : undefined;
}
