/** Services that the add-ons of a management cluster offer to its downstream clusters. */

import type { AddonPlan } from "../../../addons/addon.ts";
import type { Offers } from "../../../addons/plan/offers.ts";
import type { ClusterFacts } from "../../../model/facts.ts";

export interface ManagementCluster {
  facts: ClusterFacts;
  offers: Offers;
  addons: readonly AddonPlan[];
}

/** Returns where the central Prometheus receives metrics; undefined if it does not. */
export function metricsReceiverOf(management: ManagementCluster) {
  const { receive } = management.offers["kube-prometheus-stack"] ?? {};
  if (!receive) return undefined;
  const { gateway, host = `metrics.${management.facts.domain}` } = receive;
  return { host, gateway, authority: gatewayAuthority(management, gateway) };
}

/** Returns the Secret with the private authority of a gateway; undefined for a public one, or another tool's gateway. */
export function gatewayAuthority(
  { addons }: ManagementCluster,
  { name, namespace }: { name: string; namespace: string },
) {
  const gateway = addons
    .flatMap(({ objects }) => objects)
    .find(({ kind, metadata }) => kind === "Gateway" && metadata.name === name && metadata.namespace === namespace);
  if (!gateway || gateway.metadata.annotations?.["cert-manager.io/cluster-issuer"] === "acme") return undefined;
  const { listeners } = gateway.spec as { listeners: { tls?: { certificateRefs: { name: string }[] } }[] };
  const [secret] = listeners.flatMap(({ tls }) => tls?.certificateRefs ?? []);
  return secret && { namespace, name: secret.name, key: "ca.crt" };
}
