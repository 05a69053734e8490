/** Gives typed access to the settings of add-ons that a cluster's nodes or other clusters use, such as a DNS server. */
import type { z } from "zod";
import { catalogue } from "../../catalogue/index.ts";
import type { receiverSettings } from "../../catalogue/kube-prometheus-stack/metrics-receiver.ts";
import type { ClusterConfig } from "../../config/index.ts";
import { selectAddons } from "./addon-selection.ts";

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

export function offersOf(config: ClusterConfig): Offers {
  const { selected } = selectAddons(config, catalogue());
  return Object.fromEntries(selected.map(({ addon, settings }) => [addon.name, settings]));
}
