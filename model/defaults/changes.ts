/** Changes of Orrery's own values and objects, other than versions. A cluster gets them with newer defaults. */
import type { Defaults } from "../../config/defaults.ts";
import { type DefaultsFacts, defaultsOf, includesDefaults } from "./defaults.ts";

export interface DefaultChange {
  /** `next` for a new change. The release of those defaults replaces it with their name. */
  since: Defaults;
  /** `outdated` lists the change for clusters in which the newer defaults change one of these add-ons. */
  addons: readonly string[];
  /** `outdated` also lists it if they change the machine configuration of a node. @default false */
  isOfNodes?: boolean;
  /** Describes the change, without a full stop. */
  text: string;
}

export const defaultChanges = {
  cephDrivers: { since: "v1.5", addons: ["rook-ceph"], text: "Orrery creates the CSI drivers for Rook 1.20 and later" },
  zitadelImage: {
    since: "v1.5",
    addons: ["zitadel"],
    text: "Zitadel gets a newer image than its chart has, and migrates its database",
  },
  reportedAlerts: {
    since: "v1.7",
    addons: ["kube-prometheus-stack"],
    text: "alerts for backups and storage also cover downstream clusters and those that report their metrics, whose backups can stop unnoticed until they and their receiver have these defaults",
  },
  dhcpDomain: {
    since: "v1.7",
    addons: [],
    isOfNodes: true,
    text: "nodes with Talos 1.14 no longer pass the search domain of a DHCP server on to their pods",
  },
  pingArchiving: {
    since: "v1.5",
    addons: ["talos-backup"],
    text: "backup.ping stops while a database cannot archive its WAL",
  },
  olderHelmProvider: {
    since: "v1.5",
    addons: ["crossplane-helm"],
    text: "PlatformService also works if imageTags selects a provider-helm before 1.4",
  },
  tenantIds: {
    since: "v1.6",
    addons: ["crossplane"],
    text: "a tenant cannot request the ID of another cluster in the stack file",
  },
  cephOptions: {
    since: "v1.7",
    addons: ["rook-ceph-cluster"],
    text: "Ceph always gets osd_pool_default_size and mon_warn_on_pool_no_redundancy from Orrery, so that a cluster that has grown loses the values for few nodes",
  },
  ciliumEnvoy: {
    since: "v1.7",
    addons: ["cilium"],
    text: "cilium-envoy restarts once, and then whenever its configuration changes, which ends open connections through Cilium's gateways and L7 policies",
  },
  corednsCache: { since: "v1.7", addons: ["coredns"], text: "cacheSeconds: 0 disables the CoreDNS cache" },
  proxmoxAuthority: {
    since: "v1.7",
    addons: ["proxmox-csi"],
    text: "the controller of Proxmox CSI restarts when its authority changes",
  },
  longhornSettings: {
    since: "v1.7",
    addons: ["longhorn"],
    text: "Longhorn always gets its drain policy, tolerations and autoscaler setting from Orrery, which overwrites those set in its UI",
  },
  dnsOwner: {
    since: "v1.8",
    addons: ["external-dns-cloudflare", "external-dns-powerdns"],
    text: "external-dns needs an ownerId to manage a domain outside the cluster's own",
  },
  sharedSnapshots: {
    since: "v1.8",
    addons: ["talos-backup"],
    text: "etcd snapshots no longer expire if you have renamed them, or while another site's cluster of the same name writes to their folder",
  },
  announcingControlPlanes: {
    since: "v1.8",
    addons: ["cilium"],
    text: "control plane nodes that run pods answer ARP for load-balancer addresses, even if the cluster has workers",
  },
  ciliumMasquerade: {
    since: "v1.8",
    addons: ["cilium"],
    text: "Cilium's agents restart once, and get bpf.masquerade: false, which is no longer the default from Cilium 1.21 on",
  },
} satisfies Record<string, DefaultChange>;

export function hasChange(facts: DefaultsFacts, name: keyof typeof defaultChanges): boolean {
  const { since }: DefaultChange = defaultChanges[name];
  return includesDefaults(defaultsOf(facts), since);
}
