/** Finds the OpenBAO servers that still use their previous TLS certificate, because they only read it at startup. */
import type { AddonView, ClusterView, Finding } from "../../addons/addon.ts";
import { openbaoNames } from "./server.ts";

interface Certificate {
  spec: { secretName: string };
  status?: { notBefore?: string };
}

interface Pod {
  metadata: { name: string };
  status?: { containerStatuses?: { name: string; state?: { running?: { startedAt?: string } } }[] };
}

export async function certificateCheck({ list }: ClusterView, { namespace }: AddonView): Promise<Finding[]> {
  const certificates = await list<Certificate>("certificates.cert-manager.io", { namespace });
  const issued = certificates.find(({ spec }) => spec.secretName === openbaoNames.tlsSecret)?.status?.notBefore;
  if (!issued) return [];
  return (await list<Pod>("pods", { namespace })).flatMap(({ metadata, status }): Finding | [] => {
    const server = status?.containerStatuses?.find(({ name }) => name === openbaoNames.name);
    const started = server?.state?.running?.startedAt;
    if (!started || Date.parse(started) >= Date.parse(issued)) return [];
    return {
      kind: "addon-setting",
      subject: `pod ${namespace}/${metadata.name}`,
      reason: "the server started before its current certificate was issued",
      next: () => "restart the servers one at a time: docs/replace-credentials.md#openbao",
    };
  });
}
