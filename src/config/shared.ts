import { z } from "zod";
import { chartVersion } from "./addons.ts";
import { siteBackup } from "./backup.ts";
import { defaultTimeServers } from "./default-time-servers.ts";
import { allDefaults, imageNames } from "./defaults.ts";
import { officialExtensionName } from "./node.ts";
import {
  apiUrl,
  bridgeName,
  cidr,
  dnsLabel,
  dnsName,
  globalCidr,
  hostName,
  ipAddress,
  kernelArgument,
  mappingName,
  nameServer,
  registryMirrors,
  server,
  storageName,
  timeServer,
} from "./values.ts";
import { vnets } from "./vnets.ts";

/** Looser than `imageReference`, because Docker pulls these images, and also accepts names without a registry. */
const extensionImage = z
  .string()
  .regex(/^[\w[][\w.:/@[\]-]*$/, 'an image such as "ghcr.io/siderolabs/iscsi-tools:v0.2.0@sha256:..."');

const officialExtension = z.strictObject({
  /** Name in the official catalogue, such as `siderolabs/qemu-guest-agent`. */
  name: officialExtensionName,
  /** Image reference with a digest, from the catalogue of this Talos version. Only the imager needs it. @default none */
  image: extensionImage.optional(),
});

const customExtension = z.strictObject({
  /** Custom name. */
  name: z.string().min(1),
  /** Image reference with a digest. */
  image: extensionImage,
  /** Set it to false to omit the extension from the image. @default true */
  enabled: z.boolean().default(true),
});

const factoryImage = z.strictObject({
  /** Images of an Image Factory. */
  source: z.literal("factory"),
  /**
   * Image Factory that registers the schematic. Your machine, the hosts and the nodes must reach and trust it. With `http://`,
   * the first download is unprotected, and running nodes first need a `registryMirrors` entry for it. @default https://factory.talos.dev
   */
  url: z
    .string()
    .refine(
      (url) => /^https?:\/\/[^/?#\s]+\/?$/.test(url) && URL.canParse(url),
      'a URL with https:// or http:// and without path such as "https://factory.talos.dev"',
    )
    .default("https://factory.talos.dev"),
  /**
   * Uses the images that are signed for Secure Boot: `image: { source: factory, secureBoot: true }`. Choose it before a
   * cluster is deployed. @default false
   */
  secureBoot: z.boolean().optional(),
});

const imagerImage = z.strictObject({
  /** Images built on the machine that runs Pulumi, with Talos' imager. */
  source: z.literal("imager"),
  /** Registry and repository that the installer is pushed to, without tag: `registry.example.net/talos`. */
  repository: z
    .string()
    .regex(/^[a-z0-9.:-]+(\/[a-z0-9._-]+)+$/, 'a registry and repository such as "registry.example.net/talos"'),
  /** Folder on the machine that runs Pulumi where built images are kept. @default .orrery/images */
  folder: z.string().default(".orrery/images"),
});

const imageTag = z
  .string()
  .regex(
    /^\w[\w.-]{0,127}(@sha256:[0-9a-f]{64})?$/,
    'a tag such as "2.6.6", or a tag with its digest: "2.6.6@sha256:" and 64 hexadecimal digits',
  );

/** A named set of versions that were tested together. */
export const releaseSchema = z.strictObject({
  /** Talos version. */
  talos: z.string().regex(/^v1\.\d+\.\d+(-[a-z]+\.\d+)?$/, 'a Talos version such as "v1.11.5"'),
  /**
   * Allows a Talos minor version that this version of Orrery doesn't support yet. Orrery validates with that version's
   * `talosctl`, and assumes that the Kubernetes range has moved up by one minor version. A run stops as soon as a node
   * gives an answer that Orrery doesn't recognize.
   */
  allowNewerTalos: z.boolean().optional(),
  /** Kubernetes version. It must be in the range of the Talos version. */
  kubernetes: z.string().regex(/^\d+\.\d+\.\d+$/, 'a version such as "1.31.4"'),
  /** Cilium version. */
  cilium: z.string().regex(/^1\.(1[6-9]|[2-9]\d)\.\d+$/, 'a Cilium version from 1.16 such as "1.18.4", without v'),
  /**
   * Gateway API version. From 1.5 on, the gateways of Cilium need Cilium 1.20. The default version of Envoy Gateway
   * depends on this setting, and is a supported one from Gateway API 1.6 on.
   * @default 1.3.0 with Cilium 1.18, 1.4.1 with 1.19, 1.5.1 with 1.20
   */
  gatewayApi: z
    .string()
    .regex(/^[1-9]\d*\.\d+\.\d+(-rc\.?\d+)?$/, 'a Gateway API version such as "1.6.1"')
    .optional(),
  /**
   * Version of Orrery whose chart and image versions the clusters get: [upgrade.md](../upgrade.md#defaults). `next` is
   * only for work on Orrery.
   * @default a deployed cluster keeps its versions, and a new one gets the newest
   */
  defaults: z.enum(allDefaults).optional(),
  /** Versions of charts, by the names of their add-ons, of `cluster-autoscaler` and of Cluster API providers such as `cluster-api`. Istio's charts share one version, as do Rook's: [upgrade.md](../upgrade.md#pin-a-version). @default those of `defaults` */
  charts: z.record(z.string(), chartVersion).optional(),
  /** Tags of the images that no chart selects, optionally as `tag@sha256:...`. If your nodes have mixed architectures, use the digest of the image index. `powerdns` must be a 5.0 tag, and `external-dns` only applies to downstream clusters: [upgrade.md](../upgrade.md#pin-a-version). @default those of `defaults` */
  imageTags: z.partialRecord(z.enum(imageNames), imageTag).optional(),
  /** Source of boot image and installer. */
  image: z.discriminatedUnion("source", [factoryImage, imagerImage]),
  /** Talos platform of VMs. Bare-metal machines always use `metal`. @default nocloud */
  platform: z.enum(["nocloud", "metal"]).default("nocloud"),
  /** Processor architecture. @default amd64 */
  architecture: z.enum(["amd64", "arm64"]).default("amd64"),
  /** Official extensions. */
  extensions: z.array(officialExtension).default([]),
  /** Other extensions. Only images from the imager can contain them. */
  customExtensions: z.array(customExtension).default([]),
  /** Additional kernel arguments of the image. */
  kernelArguments: z.array(kernelArgument).default([]),
  /** BGP daemon on the nodes. Its extension must be in the image. @default none */
  bgpSpeaker: z.enum(["frr", "bird", "none"]).default("none"),
});

const hostSchema = z.strictObject({
  /**
   * API endpoint of a standalone host, or of its Proxmox cluster: [hosts.md](../hosts.md#standalone-hosts).
   * @default the shared `endpoint`
   */
  endpoint: apiUrl.optional(),
  /** Skips verification of the certificate of its endpoint. @default the shared `insecure` */
  insecure: z.boolean().optional(),
  /**
   * Bridge that replaces `network.bridge` of all clusters on this host. A map replaces only the bridges that it names:
   * `{ vmbr0: vmbr1 }`. @default the bridge of each cluster
   */
  bridge: z
    .union([bridgeName, z.record(bridgeName, bridgeName)], {
      error: 'a bridge such as "vmbr1", or a map such as { vmbr0: vmbr1 }',
    })
    .optional(),
  /** Storage for VM disks. @default the shared `diskStorage` */
  diskStorage: z.string().optional(),
  /** Storage for boot images. @default the shared `imageStorage` */
  imageStorage: z.string().optional(),
  /** Stops copying new boot images to the host while it [waits for repair](../lost-nodes.md#a-machine-that-waits-for-repair). @default false */
  offline: z.boolean().optional(),
  /** Addresses of the host, for EVPN peering and firewall rules. */
  addresses: z.array(ipAddress).default([]),
  /** Memory for the VMs of all clusters together, in MiB. @default not checked */
  memoryMiB: z.number().int().min(1024).optional(),
  /** CPU threads of the host. The program refuses to give a VM more cores. @default not checked */
  threads: z.number().int().positive().optional(),
});

const storageSchema = z.strictObject({
  /**
   * True if all hosts of a Proxmox cluster see the same files. An image is then stored once. If several Proxmox clusters
   * mount the same export, give each its own directory. @default false
   */
  shared: z.boolean().default(false),
  /** Content types of the storage in Proxmox VE. Orrery uses `images` for VM disks, which includes `vm-vol`, and `iso` for boot images. */
  content: z.array(z.enum(["images", "iso", "import", "snippets", "backup", "rootdir", "vztmpl"])).min(1),
});

const pciMapSchema = z.strictObject({
  /** Host that has the device. */
  host: z.string(),
  /** Vendor and device, as `8086:46a6`. */
  id: z.string().regex(/^[0-9a-f]{4}:[0-9a-f]{4}$/, 'vendor and device such as "8086:46a6"'),
  /** PCI address, as `0000:00:02.0`. */
  path: z.string().regex(/^[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}(\.[0-7])?$/, 'a PCI address such as "0000:00:02.0"'),
  /** IOMMU group, as below `/sys/kernel/iommu_groups`. Without this setting, VMs with the device do not start. */
  iommuGroup: z.number().int().nonnegative().optional(),
  /** Vendor and device of the subsystem, as `8086:7270`. If the device has one, VMs need this setting to start. */
  subsystemId: z.string().optional(),
});

const usbMapSchema = z.strictObject({
  /** Host that has the device. */
  host: z.string(),
  /** Vendor and device, as `10c4:ea60`. */
  id: z.string().regex(/^[0-9a-f]{4}:[0-9a-f]{4}$/, 'vendor and device such as "10c4:ea60"'),
  /** Port that the device is plugged into, as `1-8.2`. Needed if the host has several such devices. */
  path: z
    .string()
    .regex(/^\d+-\d+(\.\d+)*$/, 'a USB port such as "1-8.2"')
    .optional(),
});

const routerSchema = z.strictObject({
  /** Address or name of the SSH server. */
  host: server,
  /** SSH port. @default 22 */
  port: z.number().int().min(1).max(65_535).default(22),
  /**
   * User who can configure the router. This user's private key is the secret key `orrery:routerKey` of each cluster's
   * stack.
   * @default vyos
   */
  user: z.string().min(1).default("vyos"),
  /** Public host key of the router, as `ssh-keyscan` prints it after the name. Connections to another key fail. */
  hostKey: z
    .string()
    .regex(
      /^(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp(256|384|521)) [A-Za-z0-9+/]+=*$/,
      'a public key such as "ssh-ed25519 AAAA..."',
    ),
  /** VyOS version. The commands for DHCP differ. @default 1.4 */
  version: z.enum(["1.4", "1.5"]).default("1.4"),
  /**
   * Orrery configures the router with a script that is stored in the state. An outdated script can
   * also delete configuration lines that you have added or need. With this setting, `up` replaces such a script,
   * and reports that as an update. @default the script is replaced with the next change to the router
   */
  updateScript: z.boolean().optional(),
  /** Ethernet interface that carries the clusters' VLANs. @default eth0 */
  interface: z
    .string()
    .regex(/^eth\d+$/, 'an Ethernet interface such as "eth1"')
    .default("eth0"),
  /**
   * Interface on which the router applies NAT to the IPv4 traffic of its clusters' VLANs, such as `eth0` or `pppoe0`.
   * `false` deletes the rules. @default NAT is not changed
   */
  nat: z
    .union([z.string().regex(/^[a-z]+\d+(\.\d+)?$/, 'an interface such as "eth0"'), z.literal(false)], {
      error: 'an interface such as "eth0", or false',
    })
    .optional(),
  /**
   * Addresses for unknown machines in the VLAN of each cluster, and in that of downstream clusters. `false` deletes the
   * ranges. @default only nodes get an address
   */
  dhcp: z
    .union([
      z.literal(false),
      z
        .strictObject({
          /** Last octet of the first address. @default 200 */
          first: z.number().int().min(11).max(253).default(200),
          /** Last octet of the last address. @default 249 */
          last: z.number().int().min(11).max(253).default(249),
          /** DNS servers that DHCP hands out. */
          nameServers: z.array(z.ipv4()).min(1),
        })
        .refine(({ first, last }) => first <= last, "a range whose first is not greater than its last"),
    ])
    .optional(),
  /**
   * ASN of the router.
   * @default in mode vlan the clusters' `network.bgp.peerAsn`, in mode sdn the one the router has
   */
  asn: z.number().int().min(1).max(4_294_967_294).optional(),
});

const proxmoxSchema = z.strictObject({
  /** Hosts by the name that Proxmox VE shows. */
  hosts: z.record(hostName, hostSchema).refine((hosts) => Object.keys(hosts).length > 0, "at least one host"),
  /** Storages by the name that Proxmox VE shows. */
  storages: z.record(storageName, storageSchema),
  /** Storage for VM disks of hosts without their own setting. */
  diskStorage: z.string(),
  /** Storage for boot images of hosts without their own setting. */
  imageStorage: z.string(),
  /**
   * Resource pool that all VMs of the clusters belong to. It must exist. With a pool, the API token needs few
   * privileges on other VMs. If the setting is removed, the VMs stay in their pool.
   * @default none
   */
  pool: z
    .string()
    .regex(/^[A-Za-z0-9._-]+(\/[A-Za-z0-9._-]+){0,2}$/, "the name of a resource pool")
    .optional(),
  /** PCI resource mappings by name, for GPUs and other devices. */
  pciMappings: z.record(mappingName, z.array(pciMapSchema).min(1)).default({}),
  /** USB resource mappings by name, with at most one device per host. */
  usbMappings: z
    .record(
      mappingName,
      z
        .array(usbMapSchema)
        .min(1)
        .refine((maps) => new Set(maps.map(({ host }) => host)).size === maps.length, "each host once"),
    )
    .default({}),
  /** API endpoint of hosts without their own; the environment variable PROXMOX_VE_ENDPOINT takes precedence. */
  endpoint: apiUrl.optional(),
  /** Skips verification of the API's certificate. @default false */
  insecure: z.boolean().default(false),
});

/** Schema of `orrery:shared` in `Pulumi.shared.yaml`. */
export const sharedSchema = z.strictObject({
  /**
   * Distinguishes this site's clusters from those with the same name in other sites. `init` writes a random ID. It's
   * part of external-dns' default `ownerId`, so before you add, change or remove `siteId`, set `ownerId` to the value
   * that it has now. @default none
   */
  siteId: z
    .string()
    .regex(/^[a-z0-9]{1,16}$/, "up to 16 lowercase letters and digits")
    .optional(),
  /** Proxmox VE hosts. Leave it out if all nodes are bare-metal machines. @default none */
  proxmox: proxmoxSchema.default({
    hosts: {},
    storages: {},
    diskStorage: "",
    imageStorage: "",
    pciMappings: {},
    usbMappings: {},
    insecure: false,
  }),
  /**
   * Policy for images that no release uses anymore, also after `destroy`. `remove` deletes an image as soon as no VM
   * has it in a drive, even if another site has the same release. For that, the API token needs `Datastore.Allocate`,
   * with which it can also read and prune the storage's backups.
   * @default keep
   */
  retiredImages: z.enum(["keep", "remove"]).default("keep"),
  /** Releases by name; clusters choose one. */
  releases: z.record(z.string(), releaseSchema).refine((all) => Object.keys(all).length > 0, "at least one release"),
  /** EVPN zone of all clusters in mode `sdn`. */
  sdn: z
    .strictObject({
      /** Name of the zone. @default evpnz1 */
      zone: z
        .string()
        .regex(/^[a-zA-Z][a-zA-Z0-9]{1,7}$/, "2 to 8 letters and digits, starting with a letter")
        .default("evpnz1"),
      /** Name of the EVPN controller. @default evpnctl */
      controller: z
        .string()
        .regex(/^[a-zA-Z][a-zA-Z0-9]{1,7}$/, "2 to 8 letters and digits, starting with a letter")
        .default("evpnctl"),
      /** ASN of the hosts. @default 4200001000 */
      asn: z.number().int().min(1).max(4_294_967_294).default(4_200_001_000),
      /** VNI of the zone's VRF. No cluster can use the same one. @default 4096 */
      vrfVni: z.number().int().min(1).max(16_777_215).default(4096),
      /** MTU of the zone. Set it to 50 less than the MTU of the hosts' network. @default 1450 */
      mtu: z.number().int().min(1280).max(65_520).default(1450),
      /** Hosts through which traffic leaves the zone. */
      exitNodes: z.array(z.string()).default([]),
      /**
       * Exit node for all traffic while it is available. With several exit nodes, SNAT and the firewall need this
       * setting. If you change it, delete the previous host's BGP weight and route map on your router. @default none:
       * all exit nodes share the traffic
       */
      primaryExitNode: z.string().optional(),
      /** Additional route target to import, such as `65000:1`. The provider accepts only one. */
      routeTargetImport: z
        .string()
        .regex(/^\d+:\d+$/, 'a route target such as "65000:1"')
        .optional(),
      /**
       * VNets for guests that aren't cluster nodes, by name:
       * `office: { vni: 200, subnets: [{ cidr: 10.200.0.0/24, gateway: 10.200.0.254 }] }`. @default none
       */
      vnets: vnets.optional(),
      /** EVPN peers. @default one address of each host */
      peers: z.array(ipAddress).optional(),
    })
    .optional(),
  /** DNS servers and search domains of all nodes. */
  dns: z
    .strictObject({
      /** DNS servers. */
      servers: z.array(nameServer).min(1),
      /** Search domains. @default none */
      searchDomains: z.array(dnsName).default([]),
    })
    .default({ servers: ["2606:4700:4700::1111", "1.1.1.1"], searchDomains: [] }),
  /** NTP servers for all nodes, without NTS. @default those of DHCP, or time.cloudflare.com, with NTS from Talos 1.14 on */
  ntpServers: z.array(timeServer).min(1).default(defaultTimeServers),
  /** Global IPv6 prefixes for clusters that are reachable from outside. Cluster C gets the /64 number C of each. */
  ipv6GlobalPrefixes: z.array(globalCidr).default([]),
  /** The Proxmox firewall: [router.md](../router.md#enable-the-firewall). */
  firewall: z
    .strictObject({
      /** Enables the Proxmox firewall for the whole data center. @default false */
      enabled: z.boolean().default(false),
      /**
       * Default policy for incoming traffic to the hosts.
       * @default the policy of the data center, or ACCEPT if it has none and its firewall is disabled
       */
      inputPolicy: z.enum(["ACCEPT", "DROP", "REJECT"]).optional(),
      /**
       * CIDRs that can reach the Talos and Kubernetes APIs on all nodes. With `inputPolicy: DROP`, they can also
       * manage the hosts. @default all
       */
      managementRanges: z.array(cidr).default([]),
    })
    .default({ enabled: false, managementRanges: [] }),
  /** VyOS routers by a name of your choice. Clusters refer to them in `network.router` and configure them over SSH. */
  routers: z.record(dnsLabel, routerSchema).default({}),
  /** Mirrors of container registries for all clusters, by registry. A change replaces the machines of downstream clusters. */
  registryMirrors: registryMirrors.default({}),
  /** Bucket for the backups of all clusters, and for the recovery file: [backups.md](../backups.md). @default no backups */
  backup: siteBackup.optional(),
  /** In a terminal, `orrery` asks before it reboots, drains or deletes: [inspect.md](../inspect.md#confirmation-prompts). @default true */
  confirm: z.boolean().optional(),
  /** Tags of all VMs. */
  tags: z.record(z.string(), z.string()).default({}),
});

export type SharedConfig = z.output<typeof sharedSchema>;

/** False if all nodes are bare-metal machines. */
export function usesProxmox({ proxmox }: Pick<SharedConfig, "proxmox">): boolean {
  return Object.keys(proxmox.hosts).length > 0;
}

export type Release = z.output<typeof releaseSchema>;
export type RouterConfig = z.output<typeof routerSchema>;

/** Returns the storage for the boot images of a host. */
export function imageStorageOf({ hosts, imageStorage }: SharedConfig["proxmox"], host: string): string {
  return hosts[host]?.imageStorage ?? imageStorage;
}

/** Returns whether a role on `pool` also covers the VMs in `proxmox.pool`. Without a pool, a role covers all VMs. */
export function hasOwnNodes(pool: string | false | undefined, shared: SharedConfig | undefined): boolean {
  return !pool || `${shared?.proxmox.pool ?? ""}/`.startsWith(`${pool}/`);
}
