/** Sources of the values of the Secrets in downstream clusters. */
import { agentAuthority } from "../../../catalogue/argocd/agents.ts";
import { openbaoNames } from "../../../catalogue/openbao/server.ts";
import type { ExpectedSecret } from "../../../model/facts.ts";
import { metricsPath } from "../resources/services/metrics.ts";
import { copiedSource, generatedSource, type Source, stackSource } from "../resources/services/secrets.ts";
import type { Site } from "./implied-addons.ts";
import { metricsReceiverOf } from "./management.ts";

export function openbaoAuthority(): Source {
  return copiedSource("vault-authority", { namespace: "openbao", name: openbaoNames.tlsSecret, key: "ca.crt" });
}

/** Returns the secret key of the stack for an add-on's key in downstream clusters. */
export function downstreamKey(configKey: string): string {
  return `downstream${configKey.charAt(0).toUpperCase()}${configKey.slice(1)}`;
}

/** Returns whether a Secret is the login of a cluster to the central Prometheus. */
export function isMetricsLogin({ configKey, url = "" }: ExpectedSecret): boolean {
  return configKey === "metricsPassword" && url.endsWith(metricsPath);
}

/**
 * Returns the source for a Secret of an add-on. Certificates are copied, and passwords that nobody must choose are
 * generated. For others the stack has a secret of its own, so that no cluster gets a credential of the management cluster.
 */
export function sourceOf(cluster: string, secret: ExpectedSecret, site: Site): Source {
  const { configKey, description, random, encrypts } = secret;
  const metrics = metricsReceiverOf(site)?.authority;
  if (configKey === "vaultAuthority" && site.downstream.vault === true) return openbaoAuthority();
  if (configKey === "metricsAuthority" && metrics) return copiedSource("metrics-authority", metrics);
  if (configKey === agentAuthority.configKey && site.offers["argocd-agent-principal"]) {
    const { namespace, name } = agentAuthority;
    return copiedSource("argocd-agent-authority", { namespace, name, key: "ca.crt" });
  }
  if (isMetricsLogin(secret)) return generatedSource(`${cluster}-metrics-password`);
  if (configKey === "grafanaPassword") return generatedSource(`${cluster}-grafana-password`);
  const key = downstreamKey(configKey);
  return stackSource({ configKey: key, description, random, tokenId: secret.tokenId, ...(encrypts && { encrypts }) });
}
