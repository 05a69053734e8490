import { z } from "zod";
import { type AppsLayout, appsLayout, downstreamAddon, providedElsewhere } from "./addons.ts";
import { downstreamBackup } from "./backup.ts";
import { pemCertificate } from "./certificate.ts";
import { databaseAccess } from "./database-access.ts";
import { downstreamPlanes, downstreamWorkers, machineSizes, ownAddresses } from "./downstream-nodes.ts";
import { downstreamRolloutSchema } from "./rollout.ts";
import {
  apiUrl,
  bridgeName,
  clusterName,
  dnsLabel,
  dnsName,
  labels,
  nameServer,
  patch,
  urlWithoutPath,
} from "./values.ts";

const downstreamNetwork = z.strictObject({
  /** Bridge on every Proxmox host. @default vmbr0 */
  bridge: bridgeName.default("vmbr0"),
  /** 802.1Q tag of the network that the nodes of all downstream clusters share, or `false` for none. @default 40 */
  vlanId: z.union([z.number().int().min(1).max(4094), z.literal(false)], { error: "1 to 4094, or false" }).default(40),
  /** MTU of the network. @default 1500 */
  mtu: z.number().int().min(1280).max(65_520).default(1500),
  /** Range of the nodes. Each cluster gets 16 addresses by its ID. @default 10.10.40.0/24 */
  nodeSubnet: z.cidrv4().default("10.10.40.0/24"),
  /** Router of the network. It also receives the routes to load balancers. @default 10.10.40.1 */
  gateway: z.ipv4().default("10.10.40.1"),
  /** Range of load balancers. Each cluster gets 16 addresses by its ID. @default 10.10.50.0/24 */
  loadBalancerRange: z.cidrv4().default("10.10.50.0/24"),
  /** Range of pods and services. Each cluster gets a /16 by its ID. @default 172.16.0.0/12 */
  clusterRange: z.cidrv4().default("172.16.0.0/12"),
  /** Name of the gateway in `routers` of `orrery:shared`, to configure it over SSH. @default none */
  router: z.string().optional(),
  /** ASN of the router. @default 4200001000 */
  routerAsn: z.number().int().min(1).max(4_294_967_294).default(4_200_001_000),
  /**
   * How Cilium announces load-balancer addresses: to the gateway with BGP, or with ARP. For `l2`, they must be in
   * `nodeSubnet`.
   * @default bgp
   */
  announcements: z.enum(["bgp", "l2"]).default("bgp"),
  /** DNS servers for the nodes. @default `dns.servers` of `orrery:shared` that are IPv4 */
  dnsServers: z.array(nameServer).min(1).optional(),
});

const poolValues = "the name of a resource pool, or false";

const poolName = /^[A-Za-z0-9._-]+(\/[A-Za-z0-9._-]+){0,2}$/;

const pool = z.union([z.literal(false), z.string().regex(poolName, poolValues)], { error: poolValues }).optional();

const downstreamProxmox = z.strictObject({
  /** URL of the Proxmox VE API, as seen from the management cluster. */
  url: apiUrl,
  /** API token. Its secret is the secret key `orrery:downstreamProxmoxToken`. @default capmox@pve!capi */
  tokenId: z
    .string()
    .regex(/^[^!@\s=]+@[^!@\s=]+![^!@\s=]+$/, 'a token such as "capmox@pve!capi", without its secret')
    .default("capmox@pve!capi"),
  /** Storage of the disks. @default the shared `diskStorage` */
  storage: z.string().optional(),
  /** Hosts of the VMs. With [local disks](../downstream-clusters.md#hosts-with-local-disks), keep their order. @default all */
  hosts: z.array(z.string()).min(1).optional(),
  /** Share of a host's memory that its VMs can have together. More than 100 overcommits it, so the host's OOM killer can stop a VM. @default 100 */
  memoryPercent: z.number().int().min(10).max(1000).optional(),
  /**
   * Resource pool of the VMs, or `false` for none. Cluster API's token controls every VM in it. A change replaces all machines.
   * @default orrery-downstream
   */
  pool,
  /**
   * Resource pool of new VM templates, or `false` for none. Cluster API's token can clone every VM in it. Existing templates
   * [stay in their pool](../security.md#narrow-a-token). @default orrery-templates
   */
  templatePool: pool,
  /** Accepts an image storage that also holds backups or disks, which Cluster API's token can then read and delete. @default false */
  allowMixedImageStorage: z.boolean().optional(),
  /**
   * Whether control plane nodes have the name of their VM, which etcd requires, or of their Machine. A change replaces them.
   * @default vm; machine if the clusters were created with it
   */
  controlPlaneNames: z.enum(["vm", "machine"]).optional(),
  /** CA certificate of the API in PEM: `/etc/pve/pve-root-ca.pem` of any host. @default a public CA */
  authority: pemCertificate.optional(),
  /** Skips verification of the API's certificate. @default false with `authority`, otherwise the shared `insecure` */
  insecure: z.boolean().optional(),
});

const downstreamHarvester = z.strictObject({
  /** URL of the Harvester API, as seen from the management cluster. */
  server: urlWithoutPath("https://harvester.example.net:6443"),
  /** Namespace of the VMs on Harvester. @default orrery */
  namespace: dnsLabel.default("orrery"),
  /** VM network of the VLAN on Harvester, as `namespace/name`. */
  network: z.string().min(1),
  /** Talos images on Harvester, as `namespace/name`, by release. They need the platform `nocloud` and the extension `siderolabs/qemu-guest-agent`. */
  images: z.record(z.string(), z.string().min(1)),
  /** Key pair on Harvester. Harvester's Cluster API provider requires one; Talos does not use it. */
  sshKeyPair: z.string().min(1),
});

const mountPath = z.string().regex(/^[\w-]+(\/[\w-]+)*$/, 'a path such as "secret"');

const downstreamVault = z.strictObject({
  /** URL of the server, for the management cluster and its downstream clusters. */
  url: urlWithoutPath("https://vault.example.net:8200"),
  /** CA certificate of the server in PEM. @default a public CA */
  authority: pemCertificate.optional(),
  /** Vault or OpenBAO namespace. @default none */
  namespace: z.string().min(1).optional(),
  /** Mount path of the KV version 2 secrets engine. @default secret */
  path: mountPath.default("secret"),
  /** Mount path of the PKI secrets engine. @default pki */
  pki: mountPath.default("pki"),
});

const apps = z.enum(["none", "push", "agent"]);

/** Infrastructures of downstream clusters. Each has its settings in `downstream.<name>`. */
export const infrastructures = ["proxmox", "harvester"] as const;
export type Infrastructure = (typeof infrastructures)[number];

const writeAs = z.enum(["cluster-api", "tenant-cluster"]);

const downstreamAddons = z.record(z.string(), z.union([z.boolean(), downstreamAddon])).default({});

const downstreamCluster = z.strictObject({
  /** Number of the cluster. Its addresses are derived from it. */
  id: z.number().int().min(1).max(14),
  /** API used to create the cluster. @default `downstream.writeAs` */
  writeAs: writeAs.optional(),
  /**
   * With `tenant`, Orrery prepares the namespace, credentials, add-ons and services, and a tenant creates the cluster:
   * [downstream-clusters.md](../downstream-clusters.md#self-service-for-tenants). To take the cluster over permanently, copy
   * its spec and replace this key with `writeAs: tenant-cluster`. @default orrery
   */
  createdBy: z.enum(["orrery", "tenant"]).optional(),
  /** Infrastructure of its machines. `harvester` is experimental. @default proxmox */
  infrastructure: z.enum(infrastructures).default("proxmox"),
  /** Name of a release in `orrery:shared`. @default the management cluster's */
  release: z.string().optional(),
  /** Number of control plane nodes, or their number and settings. @default 1 */
  controlPlanes: downstreamPlanes.default(1),
  /** Number of workers, the bounds for an autoscaler, or pools by name. A number stands for the pool `wk`. Each pool needs a spare address and VM ID. @default 2 */
  workers: downstreamWorkers.default(2),
  /** CPU cores of a node. @default 4 */
  cores: machineSizes.cores.default(4),
  /** Memory of a node, in MiB. @default 8192 */
  memoryMiB: machineSizes.memoryMiB.default(8192),
  /** System disk of a node, in GiB. @default 40 */
  diskGiB: machineSizes.diskGiB.default(40),
  /** Its own addresses in `downstream.network`. @default derived from `id` */
  network: ownAddresses.optional(),
  /** Number of VM IDs reserved for it. Above 25, it also uses the VM IDs of the following cluster IDs. A change replaces all machines. @default 25 */
  vmIdCount: z.number().int().min(25).max(500).optional(),
  /**
   * Time after which a worker that is not ready is replaced, in seconds. It must be longer than the first start of a
   * node. No worker is replaced while more than half of them have failed.
   * @default 600
   */
  unhealthyAfterSeconds: z.number().int().min(30).default(600),
  /** Timeout for a machine to join as a node, in seconds. @default 1200 */
  startTimeoutSeconds: z.number().int().min(60).default(1200),
  /**
   * How long a booting machine [waits for an NTP server](../hosts.md#boot-without-an-ntp-server), in seconds. With 0, it
   * waits indefinitely. A change replaces the machines.
   * @default 120; 0 with a warning on Harvester, and in a stack whose first downstream cluster was created without it
   */
  bootTimeoutSeconds: z.number().int().min(0).max(3600).optional(),
  /** Change this number to replace all machines, one at a time. @default none */
  renewal: z.number().int().min(0).optional(),
  /**
   * Names of machines to replace, one at a time. `kubectl get machines -A` lists the names. Remove a name once its
   * machine no longer exists.
   * @default none
   */
  replace: z.array(z.string()).default([]),
  /** Rollout of changes to its machines. A list replaces the inherited one. @default the management cluster's */
  rollout: downstreamRolloutSchema.optional(),
  /** Labels that select add-ons. Its objects have them too. */
  labels: labels.default({}),
  /**
   * Add-ons of this cluster. Settings and values are merged into those of `downstream.addons`, and `manifests` replace
   * them; `false` disables an add-on. Tolerations for Cilium's operator or `coredns` must include
   * `node.cloudprovider.kubernetes.io/uninitialized`, or the cluster never starts.
   * @default none
   */
  addons: downstreamAddons,
  /**
   * Proxmox VE resource pool for this cluster's machines. It keeps the `proxmox-csi` tokens of other clusters
   * [away from this cluster's disks](../downstream-clusters.md#volumes-in-several-clusters). A change replaces the
   * machines. @default `downstream.proxmox.pool`
   */
  resourcePool: z.string().regex(poolName, "the name of a resource pool").optional(),
  /**
   * Allows this cluster's `proxmox-csi` or `harvester-csi` to have credentials that can access the disks of a cluster
   * with its own stack, or those of other downstream clusters. @default false
   */
  allowSharedDisks: z.boolean().optional(),
  /**
   * Secret keys of the stack that its add-ons [get unchanged](../downstream-clusters.md#secrets-of-add-ons), such as
   * `downstreamCloudflareToken`. Adding a key replaces the cluster's own password or token. An encryption key only
   * changes when the cluster is recreated, so its backups must be created with that one. @default none
   */
  sharedSecrets: z
    .array(z.string().regex(/^downstream[A-Z]\w*$/, 'a secret key such as "downstreamCloudflareToken"'))
    .optional(),
  /** Bucket `downstream-<name>` in the add-on seaweedfs of the management cluster, with its own user. @default none */
  bucket: z
    .strictObject({
      /** Namespaces of the cluster that get the Secret `s3` once they exist. */
      namespaces: z.array(dnsLabel).min(1),
    })
    .optional(),
  /**
   * PostgreSQL databases by name, for which its pods get [dynamic passwords](../shared-services.md#dynamic-database-passwords).
   * @default none
   */
  databases: z.record(dnsLabel, databaseAccess).optional(),
  /**
   * Data to include in its [backups](../backups.md#downstream-clusters), or `false` for no backups at all.
   * @default only etcd and the keys, if the site has the setting `backup`
   */
  backup: z.union([z.literal(false), downstreamBackup]).optional(),
  /** How its applications are deployed from Git. @default `downstream.apps` */
  apps: apps.optional(),
  /** Whether each of its workloads has its own Application. @default `downstream.appsLayout` */
  appsLayout: appsLayout.optional(),
  /** Patches for the machine configuration of all its nodes. If one enables DHCP on Talos 1.14, also set `machine.network.searchDomains`, or pods inherit the DHCP server's. The cluster's DNS domain is always `cluster.local`. */
  patches: z.array(patch).default([]),
});

const limit = z.number().int().min(1).optional();

const tenantLimits = z.strictObject({
  /** Number of nodes. @default no limit */
  nodes: limit,
  /** CPU cores of all nodes. @default no limit */
  cores: limit,
  /** Memory of all nodes, in MiB. @default no limit */
  memoryMiB: limit,
  /** System disks of all nodes, in GiB. @default no limit */
  diskGiB: limit,
});

const kubeRouteValues = "ingress, none, or a Gateway as namespace/name";

/** Schema of `downstream` in `orrery:cluster`: clusters that this one creates through Cluster API. */
export const downstreamSchema = z.strictObject({
  /** Clusters by name. */
  clusters: z.record(clusterName, downstreamCluster).default({}),
  /** Network of their nodes. */
  network: downstreamNetwork.prefault({}),
  /** How Cluster API connects to Proxmox VE. Required for clusters there. */
  proxmox: downstreamProxmox.optional(),
  /** How Cluster API connects to Harvester, which is experimental. Required for clusters there. */
  harvester: downstreamHarvester.optional(),
  /** DNS domain of the clusters: `<cluster>.<domain>`. @default the management cluster's */
  domain: dnsName.optional(),
  /** Add-ons of all downstream clusters by name. Labels of a cluster select more. */
  addons: downstreamAddons,
  /**
   * Gives each cluster a login to OpenBAO or Vault, the ClusterSecretStore `vault` and the ClusterIssuer `vault`. `true`
   * uses the add-on openbao of the management cluster.
   * @default false
   */
  vault: z.union([z.boolean(), downstreamVault]).default(false),
  /**
   * Deploys `clusters/<name>/apps` of the repository of Argo CD to each cluster. With `push`, the management cluster's
   * Argo CD does it. With `agent`, each cluster runs its own Argo CD, which reports to the management cluster's through
   * Argo CD Agent. With `push`, put your own Applications in the management cluster's folder, with
   * `destination.name: <name>`.
   * @default none
   */
  apps: apps.default("none"),
  /**
   * With `workloads`, each file and each folder in `clusters/<name>/apps` has [its own Application](../downstream-clusters.md#an-application-for-each-workload).
   * With `single`, a cluster has one for all. Objects without a namespace go to `default`. With `workloads`, a file in that
   * folder that is not valid YAML keeps Argo CD from discovering new workloads.
   * @default single
   */
  appsLayout: appsLayout.optional(),
  /**
   * Creates records below `<cluster>.<domain>` for the services and routes of each cluster, in the server of the
   * management cluster's add-on external-dns-powerdns. A cluster can also write to the apex of the zone that it is in,
   * unless its domain is a separate zone.
   * @default false
   */
  dns: z.boolean().default(false),
  /**
   * The API servers of all clusters accept the login of `machine.oidc`. A change replaces their control plane nodes,
   * one at a time.
   * @default false
   */
  login: z.boolean().default(false),
  /** Objects that another tool installs in each cluster, as in `provided` of a cluster. @default none */
  provided: providedElsewhere.default([]),
  /**
   * Add-on of the management cluster that delivers the add-ons of downstream clusters. Argo CD also needs the add-on
   * `external-secrets`, and the files of `up --push` in its repository. `argocd` is experimental; `crossplane` and
   * `kubeRoute` need Sveltos.
   * @default sveltos
   */
  platform: z.enum(["sveltos", "argocd"]).default("sveltos"),
  /**
   * Route from `kube.<cluster>.<domain>` to the capsule-proxy of a downstream cluster: an Ingress of the class
   * `nginx`, or an HTTPRoute of the Gateway `namespace/name` in the management cluster. After you delete a cluster,
   * run `kubectl delete clusterprofiles -l eventtrigger.lib.projectsveltos.io/clustername=<cluster>`.
   * @default ingress
   */
  kubeRoute: z
    .union([z.enum(["ingress", "none"]), z.string().regex(/^[a-z0-9-]+\/[a-z0-9-]+$/, kubeRouteValues)], {
      error: kubeRouteValues,
    })
    .default("ingress"),
  /**
   * ClusterIssuer for the certificate of that Ingress, such as `cluster-ca` or `acme` of the add-on cert-manager.
   * Without one, ingress-nginx uses its default certificate, which clients do not trust.
   * @default none
   */
  kubeRouteIssuer: z.string().min(1).optional(),
  /**
   * Uses a TLSRoute of that Gateway instead, which forwards TLS connections to capsule-proxy unchanged. The Gateway
   * needs a listener for them: `gateway.passthrough` of the add-on envoy-gateway. Without this setting, users must log
   * in with tokens, and the Gateway needs a listener for the host name and a BackendTLSPolicy.
   * @default false
   */
  kubeRoutePassthrough: z.boolean().default(false),
  /**
   * Filters the machines on Proxmox VE with [its firewall](../router.md#filter-downstream-clusters). A change replaces all machines.
   * If the management cluster uses SNAT, every guest behind the hosts' `addresses` can still reach the machines' APIs.
   * @default `firewall.enabled` of `orrery:shared`
   */
  firewall: z.boolean().optional(),
  /**
   * API used to create clusters: Cluster API objects, or a `TenantCluster` from which Crossplane creates them.
   * @default cluster-api
   */
  writeAs: writeAs.default("cluster-api"),
  /**
   * Installs the kinds `TenantCluster` and `PlatformService`, so that users can request clusters and services. Always
   * true if a cluster is a `TenantCluster`.
   * @default false
   */
  crossplane: z.boolean().default(false),
  /**
   * IDs that tenants can use without an entry in `clusters`. Their addresses are reserved. Unless this list is empty,
   * two tenants can pick the same ID, and add-ons assume two workers.
   * @default all others; none on a network without a VLAN tag
   */
  tenantIds: z.array(z.number().int().min(1).max(14)).optional(),
  /**
   * Largest cluster that a tenant can request, as totals across its control
   * plane nodes and workers.
   * An existing cluster above the limits keeps running, but cannot grow.
   * @default none
   */
  tenantLimits: tenantLimits.optional(),
  /**
   * Delivery of the Cluster API objects: Pulumi, or Argo CD or Flux, which reads the files of `up --push` from Git.
   * @default direct
   */
  delivery: z.enum(["direct", "git"]).default("direct"),
  /**
   * With the delivery `git`, Git also manages the namespaces, credentials and autoscalers of the clusters, so that a
   * commit creates or deletes a cluster without `up`.
   * @default false
   */
  takesOver: z.boolean().default(false),
  /**
   * Selects what [replaces control plane nodes](../downstream-clusters.md#control-plane-changes-from-git-or-tenants)
   * after a change by Git or a tenant. With `up`, the next `up` replaces them and checks their health. With `provider`,
   * the Cluster API provider replaces them immediately, without a health check. To keep `provider`, set it before you change
   * `delivery`, render into an empty directory, or recover with an empty etcd.
   * @default up; provider for clusters that were deployed with it
   */
  controlPlaneUpdates: z.enum(["up", "provider"]).optional(),
  /**
   * Machine configuration format on Talos 1.14 or later. `v1.13` is the Talos 1.13 format. `release` requests the
   * format of the cluster's Talos version, and only works with the bootstrap provider up to 0.6.12. A change replaces
   * the machines.
   * @default v1.13, but a deployed Talos version keeps its format
   */
  talosForm: z.enum(["v1.13", "release"]).optional(),
  /** Makes `up` wait until all machines of a cluster are up to date. @default true */
  wait: z.boolean().default(true),
});

export type DownstreamConfig = z.output<typeof downstreamSchema>;
export type DownstreamClusterConfig = DownstreamConfig["clusters"][string];

export function appsLayoutOf({ appsLayout }: DownstreamClusterConfig, downstream: DownstreamConfig): AppsLayout {
  return appsLayout ?? downstream.appsLayout ?? "single";
}
