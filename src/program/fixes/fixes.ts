/**
 * Lists Orrery's bug fixes that change a deployed cluster although its stack files are the same, so that the preview
 * can explain the changes.
 */
import type { AddonPlan } from "../../addons/addon.ts";
import { closesRegistration } from "../../catalogue/zitadel/close-registration.ts";
import { compareVersions } from "../../config/compatibility.ts";
import type { Defaults } from "../../config/defaults.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { dropsDhcpDomain } from "../../talos/config/network/dhcp-domain.ts";
import type { ClusterPlan } from "../plan/cluster-plan.ts";

interface Fix {
  /** The change, its reason and any restarts, without a full stop. Begin with the add-on or the object. */
  text: string;
  /** Returns whether the fix changes the nodes or an add-on. @default it only changes the objects of a feature */
  concerns?: (plan: ClusterPlan) => boolean;
  /**
   * The first defaults (a numbered set of versions) that include the fix. A cluster deployed with them has the fix,
   * even if its state does not list it. @default none
   */
  inDefaults?: Defaults;
}

/** Matches a plan in which the cluster or one of its managed clusters has such an add-on. */
function withAddon(name: string, test: (addon: AddonPlan) => unknown = () => true): (plan: ClusterPlan) => boolean {
  return ({ addons, managed = [] }) =>
    [...addons, ...managed.flatMap((each) => each.addons)].some((each) => each.name === name && test(each));
}

export const mentions = (value: unknown, text: string): boolean => JSON.stringify(value ?? null).includes(text);

/** The keys are stored in the stack output `orreryFixes`, so never rename one. */
export const fixes: Readonly<Record<string, Fix>> = {
  announcingControlPlanes: {
    text: "cilium: control plane nodes that run pods also answer ARP, so load-balancer addresses stay reachable while the workers are down",
    concerns: ({ facts, addons }) =>
      facts.podsOnControlPlanes === true &&
      facts.nodes.some(({ role }) => role === "worker") &&
      addons.some(({ objects }) => objects.some(({ kind }) => kind === "CiliumL2AnnouncementPolicy")),
    inDefaults: "v1.8",
  },
  cephOptions: {
    text: "rook-ceph-cluster: Ceph gets its default pool size and its warning about single copies back once the cluster has three nodes",
    concerns: withAddon("rook-ceph-cluster"),
    inDefaults: "v1.7",
  },
  ciliumEnvoy: {
    text: "cilium: cilium-envoy now restarts when its configuration changes, instead of ignoring it. It restarts once, which ends open connections through Cilium's gateways and L7 policies",
    concerns: withAddon("cilium"),
    inDefaults: "v1.7",
  },
  ciliumMasquerade: {
    text: "cilium: bpf.masquerade is off, because Cilium 1.21 enables it by default, which breaks cluster DNS on Talos. The agents restart once",
    concerns: withAddon("cilium", ({ version }) => compareVersions(version, "1.21") >= 0),
    inDefaults: "v1.8",
  },
  corednsCache: {
    text: "coredns: cacheSeconds: 0 disables the cache, instead of caching answers for an hour",
    concerns: withAddon("coredns", ({ values }) => !mentions(values.servers, '"cache"')),
    inDefaults: "v1.7",
  },
  dhcpDomain: {
    text: "nodes no longer pass a DHCP server's search domain on to new pods, where a wildcard record could capture external names. To keep it, add it to machine.searchDomains",
    concerns: dropsDhcpDomain,
    inDefaults: "v1.7",
  },
  fileServers: {
    text: "downstream clusters: a machine that Git or the autoscaler deletes now stays if it runs an NFS or SMB server without a PVC. The pods that check this restart once",
  },
  loginReaders: {
    text: "argocd, kube-prometheus-stack: only login.adminGroup and login.readerGroup get access, instead of every account at the issuer. Grafana restarts",
    concerns: (plan) =>
      withAddon("argocd", ({ values }) => valueAt(values, ["configs", "rbac", "policy.default"]) === "")(plan) ||
      withAddon("kube-prometheus-stack", ({ values }) => mentions(values.grafana, "role_attribute_strict"))(plan),
  },
  longhornSettings: {
    text: "longhorn: the drain policy, tolerations and autoscaler setting follow the stack file, so a cluster that has grown no longer drains a volume's last replica. This overwrites what you set for them in Longhorn's UI; to keep that, move it to values.defaultSettings",
    concerns: withAddon("longhorn"),
    inDefaults: "v1.7",
  },
  olderHelmProvider: {
    text: "crossplane-helm: PlatformService also works with a provider-helm before 1.4",
    concerns: (plan) =>
      plan.facts.release.imageTags?.["provider-helm"] !== undefined && withAddon("crossplane-helm")(plan),
    inDefaults: "v1.5",
  },
  openbaoFirstStart: {
    text: "openbao: a server that has lost its volume waits for the others, instead of initializing a second, empty OpenBAO. The servers restart one at a time",
    concerns: withAddon("openbao", ({ values }) => mentions(values.server, "uninitcode")),
  },
  pingArchiving: {
    text: "talos-backup: backup.ping stops while a database cannot archive its WAL, instead of reporting success",
    concerns: withAddon("talos-backup", ({ objects }) => mentions(objects, '"DATABASES"')),
    inDefaults: "v1.5",
  },
  pingSharedFolder: {
    text: "talos-backup: backup.ping stops if another site's cluster with the same name writes to the bucket, because its backups would count as this cluster's",
    concerns: withAddon("talos-backup", ({ objects }) => mentions(objects, '"BACKUPS"')),
  },
  privateImages: {
    text: "spegel: images from registries with a login are no longer shared, because Spegel serves them without one. Spegel restarts",
    concerns: withAddon("spegel", ({ values }) => mentions(valueAt(values, ["spegel", "registryFilters"]), "^(?:")),
  },
  proxmoxAuthority: {
    text: "proxmox-csi: the controller restarts once, and then whenever its authority changes, instead of keeping the old one",
    concerns: withAddon("proxmox-csi", ({ values }) =>
      valueAt(values, ["controller", "podAnnotations", "checksum/authority"]),
    ),
    inDefaults: "v1.7",
  },
  reportedAlerts: {
    text: "kube-prometheus-stack: the alerts for backups and storage also cover downstream clusters and those that report their metrics, whose backups could stop unnoticed",
    concerns: withAddon("kube-prometheus-stack", (addon) => mentions(addon, "orrery_backup_max_age_seconds")),
    inDefaults: "v1.7",
  },
  sharedSnapshots: {
    text: "talos-backup: the job no longer deletes etcd snapshots that you have renamed, or those of another site's cluster with the same name",
    concerns: withAddon("talos-backup"),
    inDefaults: "v1.8",
  },
  syncAlerts: {
    text: "kube-prometheus-stack: new alerts report certificates, trust bundles, external secrets, GitOps sources and DNS records that are no longer renewed or synced. kube-state-metrics restarts once",
    concerns: withAddon("kube-prometheus-stack"),
  },
  tenantCredentials: {
    text: "crossplane: an admission policy refuses a new Secret <cluster>-proxmox without the key insecure, because Cluster API then skips TLS verification. Add that key to those that you wrote",
  },
  tenantIds: {
    text: "crossplane: an admission policy keeps tenants from requesting the ID, and thus the addresses, of another cluster",
    inDefaults: "v1.6",
  },
  tenantPodSecurity: {
    text: "capsule: an admission policy keeps tenants from allowing privileged pods, with which they could take over the cluster. Namespaces keep their labels; to exempt a tenant, list it in privilegedTenants",
    concerns: withAddon("capsule"),
  },
  tenantVolumes: {
    text: "crossplane: a new PlatformService for Prometheus keeps its metrics on a volume. Existing services do not change",
    concerns: withAddon("crossplane-helm", ({ template }) => template),
  },
  upgradeStep: {
    text: "upgrades: Pulumi's diff now shows them as an update of the cluster's upgrade step. Adding it changes no node",
    concerns: () => true,
  },
  zitadelOrganizations: {
    text: "zitadel: a job closes the form with which anyone could register an organization and become its owner. Check Zitadel's console for organizations that you don't know",
    concerns: (plan) =>
      withAddon("zitadel", ({ values }) => closesRegistration(values))(plan) ||
      withAddon("crossplane-helm", (addon) => mentions(addon, "close-registration"))(plan),
  },
  zitadelSchema: {
    text: "zitadel: its Application skips the schema of the chart, which Argo CD 3.6.6 and later can't read. No pod restarts",
    concerns: withAddon("zitadel", ({ delivery }) => delivery === "argocd"),
  },
  zitadelSignUp: {
    text: 'zitadel: a new instance has registration disabled, and Zitadel restarts once. This one keeps its login settings, so disable "User Registration allowed" in its console',
    concerns: withAddon("zitadel"),
  },
};
