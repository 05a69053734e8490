/**
 * The Secret of the cluster's certificate authority. cert-manager keeps one that is valid. The lab stores no other certificate.
 * Source: github.com/cert-manager/cert-manager, internal/controller/certificates/policies/checks.go.
 */
import { randomUUID } from "node:crypto";
import type { ClusterApi } from "./api.ts";

export function issueClusterCa(api: ClusterApi): void {
  const [name, namespace] = ["cluster-ca", "cert-manager"];
  if (!api.runs(`Deployment.apps/${namespace}/cert-manager`) || api.get("v1", "Secret", name, namespace)) return;
  if (!api.get("cert-manager.io/v1", "Certificate", name, namespace)) return;
  const managedFields = [{ manager: "cert-manager-certificates-issuing", operation: "Apply" }];
  const metadata = { name, namespace, annotations: { "cert-manager.io/certificate-name": name }, managedFields };
  const certificate = randomUUID();
  const stringData = { "ca.crt": certificate, "tls.crt": certificate, "tls.key": randomUUID() };
  api.create({ apiVersion: "v1", kind: "Secret", type: "kubernetes.io/tls", metadata, stringData });
}
