/** Services that the add-ons of a management cluster offer to its downstream clusters. */
import type { z } from "zod";
import type { AddonPlan } from "../../../addons/addon.ts";
import { selectAddons } from "../../../addons/plan/addon-selection.ts";
import { catalogue } from "../../../catalogue/index.ts";
import type { receiverSettings } from "../../../catalogue/kube-prometheus-stack/metrics-receiver.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import type { ClusterFacts } from "../../../model/facts.ts";

/** Settings of the enabled add-ons, with their defaults. */
export interface Offers {
  openbao?: { host?: string; selfSetUp?: object };
  argocd?: { repository: { url: string; revision: string; username?: string } };
  "argocd-agent-principal"?: { host?: string };
  "external-dns-powerdns"?: { url: string; serverId: string; insecure: boolean; domains?: string[] };
  "external-dns-pihole"?: { url: string; domains?: string[] };
  "external-dns-cloudflare"?: { domains?: string[] };
  powerdns?: { zones: string[]; address?: string; storageClass?: string };
  "proxmox-csi"?: {
    url: string;
    insecure: boolean;
    authority?: string;
    tokenId: string;
    storageClasses: { storage: string }[];
  };
  "cert-manager"?: { acme?: { email: string; server: string } };
  zitadel?: { host?: string };
  "kube-prometheus-stack"?: { receive?: z.output<typeof receiverSettings> };
  seaweedfs?: { host?: string; gateway?: { name: string; namespace: string } };
  "external-secrets"?: object;
  "network-policies"?: object;
}

export interface ManagementCluster {
  facts: ClusterFacts;
  offers: Offers;
  addons: readonly AddonPlan[];
}

export function offersOf(config: ClusterConfig): Offers {
  const { selected } = selectAddons(config, catalogue());
  return Object.fromEntries(selected.map(({ addon, settings }) => [addon.name, settings]));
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
