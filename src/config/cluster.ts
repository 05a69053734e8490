import { z } from "zod";
import { clusterAddon, delivery, providedElsewhere } from "./addons.ts";
import { clusterBackup } from "./backup.ts";
import { downstreamSchema } from "./downstream.ts";
import { keptSchema } from "./kept.ts";
import { controlPlanes, metalNode, nodeOverride, nodeSettings, poolName, workerPool } from "./node.ts";
import { rolloutSchema } from "./rollout.ts";
import { referenceTo } from "./secret-text.ts";
import {
  addressRange,
  auditPolicy,
  bridgeName,
  certificateName,
  cidr,
  clusterName,
  dnsName,
  ipAddress,
  labels,
  nameServer,
  patch,
  registry,
  registryMirrors,
  timeServer,
} from "./values.ts";
import { snat } from "./vnets.ts";

const bgp = z.strictObject({
  /** Link-local address of the host's side of every node's link. @default fe80::255:ffff */
  peer: z.ipv6().default("fe80::255:ffff"),
  /** ASN of the hosts. @default 4200001000 */
  peerAsn: z.number().int().min(1).max(4_294_967_294).default(4_200_001_000),
  /** Time between keepalives of a session, in seconds. @default 10 */
  keepaliveSeconds: z.number().int().min(1).default(10),
  /** Time without a keepalive after which a session is closed, in seconds. @default 30 */
  holdSeconds: z.number().int().min(3).max(65_535).default(30),
  /** Enables BFD for the session. @default false */
  bfd: z.boolean().default(false),
});
export const bgpDefault = bgp.parse({});

const sdnNetwork = z.strictObject({
  /** A VNet with its subnets in the shared EVPN zone. */
  mode: z.literal("sdn"),
  /**
   * Family of the addresses that nodes, etcd, pods and services use first. With `ipv4`, your machine needs no IPv6. It
   * cannot change while the cluster is deployed. @default ipv6, if the cluster has it
   */
  primaryFamily: z.enum(["ipv4", "ipv6"]).optional(),
  /**
   * Exit nodes apply SNAT to traffic that leaves the zone. Nodes then reach the Internet even if your
   * routers have no routes to the cluster. `ipv4` or `ipv6` translates one family. Every host needs a default route in
   * each translated family.
   * @default true
   */
  snat: snat.default(true),
  /** BGP between nodes and hosts. Needs a `bgpSpeaker` in the release. */
  bgp: bgp.default(bgpDefault),
  /**
   * Name of the router in `routers` of `orrery:shared` that accepts the cluster's routes from the hosts. Orrery never
   * removes a host from the router's peer group `CLUSTERS`, so remove retired ones yourself. @default none
   */
  router: z.string().optional(),
});

const vlanNetwork = z.strictObject({
  /** A VLAN on a bridge, with an external router as the gateway. */
  mode: z.literal("vlan"),
  /**
   * Family of the addresses that nodes, etcd, pods and services use first. With `ipv4`, your machine needs no IPv6. It
   * cannot change while the cluster is deployed. @default ipv6, if the cluster has it
   */
  primaryFamily: z.enum(["ipv4", "ipv6"]).optional(),
  /** Bridge on every host. @default vmbr0 */
  bridge: bridgeName.default("vmbr0"),
  /** 802.1Q tag. @default the cluster ID */
  vlanId: z.number().int().min(1).max(4094).optional(),
  /** MTU of the network. @default 1500 */
  mtu: z.number().int().min(1280).max(65_520).default(1500),
  /** BGP between nodes and a router on the VLAN. Needs a `bgpSpeaker` in the release. */
  bgp: bgp.default(bgpDefault),
  /** Name of the router in `routers` of `orrery:shared` that carries the VLAN. @default none */
  router: z.string().optional(),
});

const externalNetwork = z.strictObject({
  /** Existing networks. */
  mode: z.literal("external"),
  /**
   * Family of the addresses that nodes, etcd, pods and services use first. With `ipv4`, your machine needs no IPv6. It
   * cannot change while the cluster is deployed. @default ipv6, if the cluster has it
   */
  primaryFamily: z.enum(["ipv4", "ipv6"]).optional(),
  /** Bridge on every host, for VMs. @default vmbr0 */
  bridge: bridgeName.default("vmbr0"),
  /** 802.1Q tag of VMs on the bridge. Bare-metal machines have their own `vlanId`. @default untagged */
  vlanId: z.number().int().min(1).max(4094).optional(),
  /** MTU of the network. @default 1500 */
  mtu: z.number().int().min(1280).max(65_520).default(1500),
  /**
   * One range per address family. The node with suffix S (its number in the cluster) gets address number S of each,
   * unless you set `addresses`.
   */
  nodeSubnets: z.array(cidr).min(1).max(2),
  /** One per range of `nodeSubnets`. */
  gateways: z.array(ipAddress).min(1).max(2),
  /**
   * Subnets behind a router without NAT, for bare-metal workers with `addresses` in them. Pods then use VXLAN on UDP port
   * 8472, so adding the first subnet interrupts their traffic until Cilium has restarted. @default none
   */
  otherSubnets: z
    .array(
      z.strictObject({
        /** Range, such as `192.168.8.0/24`. */
        cidr: cidr,
        /** Gateway of the nodes in it. */
        gateway: ipAddress,
      }),
    )
    .optional(),
  /** Address of the Kubernetes API, in one of `nodeSubnets`. @default that of the control plane, if there is only one */
  vip: ipAddress.optional(),
  /**
   * URL of the Kubernetes API, if it has a name or your own load balancer: `https://k8s.example.net:6443`. With it, `vip`
   * is optional. @default port 6443 of `vip`
   */
  endpoint: z
    .string()
    .regex(/^https:\/\/([a-z0-9.-]+|\[[0-9a-f:]+\])(:\d{1,5})?\/?$/i, 'a URL such as "https://k8s.example.net:6443"')
    .refine((url) => URL.canParse(url), 'a URL such as "https://k8s.example.net:6443"')
    .optional(),
  /**
   * One range per address family. Pods and Services can have IPv6 on IPv4-only nodes, in which case Cilium uses VXLAN, and
   * load balancers stay IPv4-only.
   */
  podSubnets: z.array(cidr).min(1).max(2),
  /** One range per address family. */
  serviceSubnets: z.array(cidr).min(1).max(2),
  /** Addresses for LoadBalancer Services: `192.168.1.224/27` or `192.168.1.200-192.168.1.220`. */
  loadBalancerRanges: z.array(addressRange).max(16).default([]),
});

/** Schema of `orrery:cluster` in `Pulumi.<name>.yaml`. Only `id` and `release` are required, and `network` if `orrery:shared` has no `sdn`. */
export const clusterSchema = z.strictObject({
  /**
   * Number of the cluster, from which its addresses, VM IDs, MAC addresses, VNet, VNI and ASN are derived. It cannot
   * change while the cluster is deployed.
   */
  id: z.number().int().min(1).max(254),
  /** Name of a release in `orrery:shared`. */
  release: z.string(),
  /**
   * Cluster that gets a new release first. This cluster is upgraded when the other one has run the release for the
   * time in `soak` and has only ready nodes. @default none
   */
  after: z.string().optional(),
  /** Time that the cluster in `after` runs a new release first, such as `90m`, `24h` or `7d`. */
  soak: z
    .string()
    .regex(/^\d+[mhd]$/, "a number of minutes, hours or days, such as 24h")
    .default("24h"),
  /** Name of the cluster. The names of its nodes begin with it, so it [cannot change later](../clusters.md#rename-a-cluster). @default the stack's name */
  name: clusterName.optional(),
  /** Purpose of the cluster, such as `production`. */
  purpose: z.string().default(""),
  /** Person or team that owns the cluster. */
  owner: z.string().default(""),
  /** Contacts of the owner, such as mail addresses. */
  contacts: z.array(z.string()).default([]),
  /** Refuses to destroy the cluster. Set it to false before you destroy it. In the lab it has no effect. @default false */
  protect: z.boolean().default(false),
  /** DNS domain of the cluster's services. */
  domain: dnsName
    .refine((domain) => !/(^|\.)cluster\.local$/.test(domain), "another domain than cluster.local, which the pods use")
    .optional(),
  /** Network of the nodes. */
  network: z
    .discriminatedUnion("mode", [sdnNetwork, vlanNetwork, externalNetwork])
    .default({ mode: "sdn", snat: true, bgp: bgpDefault }),
  /** Control plane nodes that run as VMs. */
  controlPlanes: controlPlanes.default({ count: 3 }),
  /** Worker pools by name; the pool `wk` starts at suffix 21. */
  workers: z.record(poolName, workerPool).default({ wk: { count: 3 } }),
  /** Bare-metal nodes of both roles. */
  metal: z.array(metalNode).default([]),
  /** Settings for individual VMs, by their generated names, such as `lunawk02`. */
  overrides: z.record(z.string(), nodeOverride).default({}),
  /** Settings for all nodes. */
  nodes: nodeSettings.default({}),
  /** Machine configuration of all nodes. */
  machine: z
    .strictObject({
      /** DNS servers for the nodes. @default `dns.servers` of `orrery:shared` with the cluster's address families */
      dnsServers: z.array(nameServer).min(1).optional(),
      /** DNS search domains of the nodes. @default `dns.searchDomains` of `orrery:shared` */
      searchDomains: z.array(dnsName).optional(),
      /** NTP servers for the nodes, or PTP devices such as `/dev/ptp0`. @default `ntpServers` of `orrery:shared` */
      ntpServers: z.array(timeServer).min(1).optional(),
      /**
       * How long a booting node [waits for an NTP server](../hosts.md#boot-without-an-ntp-server), in seconds. With 0, it
       * waits indefinitely. A change needs no reboot.
       * @default 120; imported nodes, and deployed nodes until their next change, keep what they have
       */
      bootTimeoutSeconds: z.number().int().min(0).max(3600).optional(),
      /** Allows workloads to be scheduled on control plane nodes. @default false, or true without workers */
      scheduleOnControlPlanes: z.boolean().optional(),
      /** Exposes the metrics of the controller manager and the scheduler on all interfaces. @default false */
      exposeControlPlaneMetrics: z.boolean().default(false),
      /** Exposes etcd metrics on port 2381. @default true */
      etcdMetrics: z.boolean().default(true),
      /** Additional SANs (names and addresses) for the certificates. */
      certificateNames: z.array(certificateName).default([]),
      /** Encrypts the STATE and EPHEMERAL partitions. Set it before the first `up`, because enabling it later means [wiping each node in turn](../troubleshooting.md#disk-encryption). @default none */
      diskEncryption: z.enum(["none", "nodeID", "tpm"]).default("none"),
      /** Mirrors of container registries, by registry. They add to those of `orrery:shared`. */
      registryMirrors: registryMirrors.default({}),
      /** Credentials for container registries, by registry. */
      registryCredentials: z
        .record(
          registry,
          z.strictObject({
            /** User name. */
            username: z.string().min(1),
            /** Reference to a secret key of the stack, such as `${secret:registryPassword}`. */
            password: z
              .string()
              .regex(
                /^\$\{secret:[A-Za-z][\w-]*\}$/,
                `a reference to a secret key such as "${referenceTo("registryPassword")}"`,
              ),
          }),
        )
        .default({}),
      /** Login to the Kubernetes API with OpenID Connect. */
      oidc: z
        .strictObject({
          /** Issuer, exactly as in its tokens. */
          issuerUrl: z.string().regex(/^https:\/\/[^?#\s]+$/, "a URL with https://, without query and fragment"),
          /** Client ID that tokens must be issued for. */
          clientId: z.string().min(1),
          /** Claim that holds the user name. @default email */
          usernameClaim: z.string().default("email"),
          /** Claim that holds the groups. @default groups */
          groupsClaim: z.string().default("groups"),
          /** Scopes that kubectl requests in addition to `email` and `profile`. Dex needs `[groups]`. @default none */
          scopes: z.array(z.string().regex(/^[!#-+\--[\]-~]+$/, "one scope, without spaces and commas")).optional(),
          /**
           * Prefix of every user name. It prevents an issuer from naming a user of the cluster itself.
           * @default none for the claim email, the issuer for others
           */
          usernamePrefix: z.string().min(1).optional(),
          /**
           * Prefix of every group, such as `oidc:`. It prevents an issuer from naming `system:masters`.
           * @default none
           */
          groupsPrefix: z.string().min(1).optional(),
        })
        .optional(),
      /** Kubernetes audit policy. @default Talos' own: metadata of every request */
      auditPolicy: auditPolicy.optional(),
      /**
       * Patches of the machine configuration and additional documents, for all nodes. Each is written in place, as text, or
       * names a file, as in `["@patches/kubelet.yaml", { file: patches/gpu.yaml }]`: [patches.md](../patches.md).
       */
      patches: z.array(patch).default([]),
      /** Patches for control plane nodes. */
      controlPlanePatches: z.array(patch).default([]),
      /** Patches for workers. */
      workerPatches: z.array(patch).default([]),
    })
    .prefault({}),
  /**
   * Nodes that keep the configuration that they had when they were imported, without Orrery's settings for containerd, the
   * kubelet, flags, labels and links: [import.md](../import.md#kept-nodes). @default none
   */
  kept: keptSchema.optional(),
  /** How changes are rolled out to running nodes. */
  rollout: rolloutSchema.prefault({}),
  /**
   * Your own data for the site's backups: [backups.md](../backups.md). With `false`, the cluster does not use `backup` of
   * `orrery:shared`. @default etcd, OpenBAO and the databases of add-ons
   */
  backup: z.union([z.literal(false), clusterBackup]).optional(),
  /** Labels that select add-ons; also on the cluster's objects. */
  labels: labels.default({}),
  /**
   * Add-ons by name. True or settings enable one; false disables one that a label selects. An entry with `chart` or
   * `manifests` can define your own add-on.
   */
  addons: z.record(z.string(), z.union([z.boolean(), clusterAddon])).default({}),
  /**
   * Removed add-ons whose volumes can be permanently deleted. By default, `up` refuses to remove an add-on with bound
   * PVCs. `downstream/<name>` allows the deletion of a downstream cluster with all its machines,
   * `downstream/<name>/<machine>` that of one machine with its volumes, and `network.router` or
   * `downstream.network.router` that of the configuration on a removed router. `<add-on>/<kind>/<name>` allows an
   * [upgrade](../enable-add-ons.md#change-an-add-on) to delete that object with its data or start without that PVC, or [another encryption
   * key](../enable-add-ons.md#secrets) in that Secret, or an edit that [takes it from your
   * objects](../enable-add-ons.md#edits-that-would-break-your-objects). `release/<release>/<kind>/<name>` does the same for the
   * upgrade of [a Helm release in your program](../pulumi.md#what-up-refuses). `<node>/scsi1` allows the [removal of a data
   * disk](../volumes.md#remove-a-data-disk), and `<node>/volumes` the deletion of its VM while other guests that can share its
   * volumes are unreadable. @default none
   */
  allowDataLoss: z.array(z.string()).default([]),
  /** Known risks that you accept, by [the key](guards.md#accepted-risks) that a refusal prints: `CVE-2026-54917: true`. @default none */
  acceptRisks: z.record(z.string(), z.boolean()).optional(),
  /**
   * Add-ons that can take over Helm releases and objects which [another tool has installed](../import.md#software-that-already-runs),
   * or `downstream/<name>` for a downstream cluster. Remove the entries afterwards. @default none
   */
  adopt: z.array(z.string()).optional(),
  /**
   * Keeps the replicas of Ceph pools and of the add-ons' databases on different `hosts`, or only on different `nodes`:
   * [volumes.md](../volumes.md#copies-on-different-hosts). Set it before you move such an add-on to Git, because `render` only
   * reads the stack file. @default `hosts` for new ones with the delivery `direct`
   */
  spreadDataOver: z.enum(["hosts", "nodes"]).optional(),
  /**
   * Allows `up` to change the network plugin or kube-proxy of a running cluster, which interrupts the traffic of its
   * pods. Remove this setting afterwards. @default false
   */
  allowNetworkPluginChange: z.boolean().optional(),
  /**
   * Objects that another tool installs in the cluster, so that add-ons can refer to them: `cluster-issuer:<name>`,
   * `storage-class:<name>`, `default-storage-class`, `gateway:<namespace>/<name>`, `secret:<namespace>/<name>`,
   * `service:<namespace>/<name>`, `load-balancer`, `reloader`, or `dns:<host name>` for a record. With `cni`, the cluster keeps
   * the network plugin and kube-proxy of Talos or of your patches, and needs `addons.cilium: false`. `crd:<API group>` names
   * custom resources. With `delivery:argocd` or `delivery:flux`, your own Argo CD or Flux can deliver add-ons.
   * `alert-receiver` ends the warning about alerts without a receiver. Whatever else [an add-on provides](add-ons.md) is
   * valid too, such as `kubelet-serving-certificates`.
   * @default none
   */
  provided: providedElsewhere.default([]),
  /** Default delivery method for add-ons. @default direct */
  delivery: delivery.default("direct"),
  /** Clusters that this one creates through Cluster API. Needs the add-on cluster-api-operator. */
  downstream: downstreamSchema.optional(),
});

export type ClusterConfig = z.output<typeof clusterSchema>;
export type NetworkConfig = ClusterConfig["network"];
export type BgpConfig = z.output<typeof bgp>;
