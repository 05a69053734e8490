/**
 * Schemas of node settings. A node's suffix is its number in the cluster, which sets its default name, addresses and VM
 * ID.
 */
import { z } from "zod";
import {
  annotations,
  bridgeName,
  cidr,
  cpuType,
  extensionName,
  imageReference,
  interfaceName,
  ipAddress,
  kernelArgument,
  labels,
  macAddress,
  nodeAddresses,
  nodeName,
  patch,
  sysctls,
  taint,
} from "./values.ts";

/** Name of an official extension. The Image Factory builds no image if the list of extensions contains an overlay. */
export const officialExtensionName = extensionName.refine(
  (name) => !name.startsWith("siderolabs/sbc-"),
  "an extension, but this is an overlay: set metal[].overlay: { name: <board>, image: <this name> }",
);

/** Size of a data disk, in GiB. */
const diskSize = z.number().int().min(1).max(65_536);

// A pattern instead of `z.literal`, whose error for a size such as `100G` would only say that `none` is expected.
const noDisk = z.string().regex(/^none$/, "a number without a unit, or none");

/** A data disk on its own storage. */
const dataDisk = z.strictObject({
  /** Size, in GiB. */
  sizeGiB: diskSize,
  /** Storage of this disk. @default that of the VM */
  storage: z.string().optional(),
});

const userVolume = z
  .strictObject({
    /** 1 to 34 characters; mounted at `/var/mnt/<name>`. */
    name: z.string().regex(/^[a-z0-9-]{1,34}$/, "1 to 34 lower-case letters, digits and dashes"),
    /**
     * CEL expression that selects the disk. Keep `!system_disk` in it, which tells Orrery that the volume survives a reinstall
     * even while the node is unreachable.
     */
    diskMatch: z
      .string()
      .min(1)
      .regex(/^(?!\/dev\/)/, "an expression such as disk.serial == 'S64DNX0R'"),
    /** Minimum size, in GiB. */
    minSizeGiB: z.number().min(1),
    /** Maximum size, in GiB. @default the disk's */
    maxSizeGiB: z.number().min(1).optional(),
    /** File system. @default xfs */
    filesystem: z.enum(["xfs", "ext4"]).default("xfs"),
  })
  .refine(({ minSizeGiB, maxSizeGiB = minSizeGiB }) => maxSizeGiB >= minSizeGiB, {
    path: ["maxSizeGiB"],
    error: "minSizeGiB or more",
  });

/** An additional network device of a VM. */
const networkDevice = z.strictObject({
  /** Bridge on every host. */
  bridge: bridgeName,
  /** 802.1Q tag on the bridge. @default untagged */
  vlanId: z.number().int().min(1).max(4094).optional(),
  /** MTU of the network. @default 1500 */
  mtu: z.number().int().min(1280).max(65_520).default(1500),
  /** One range per address family. The node with suffix S gets address number S of each. @default no addresses */
  subnets: z
    .array(cidr)
    .refine((all) => new Set(all.map((range) => range.includes(":"))).size === all.length, "one range per family")
    .default([]),
});

/** Place of a VM in the order in which its host starts and stops guests. */
const startup = z.strictObject({
  /** Lower numbers start first and stop last. */
  order: z.number().int().min(0),
  /** Time that the host waits before it starts the next guest, in seconds. @default 0 */
  upSeconds: z.number().int().min(0).optional(),
  /** Time that the host waits for the VM to shut down, in seconds. @default 180 */
  downSeconds: z.number().int().min(0).optional(),
});

/** Settings of a VM with high availability. */
const highAvailability = z.strictObject({
  /** Attempts to start the VM on the same host again. @default 1 */
  maxRestart: z.number().int().min(0).max(10).optional(),
  /** Attempts to start the VM on another host. @default 1 */
  maxRelocate: z.number().int().min(0).max(10).optional(),
  /** Allows disks on a local storage, which you replicate to the other hosts. @default false */
  replicated: z.boolean().optional(),
});

/** An installer whose reference does not name its Talos version. */
const versionedInstaller = z.strictObject({
  /** Image with a tag or a digest. */
  image: imageReference,
  /** Talos version that it installs. It must be that of the release. */
  talos: z.string().regex(/^v1\.\d+\.\d+(-[a-z]+\.\d+)?$/, 'a Talos version such as "v1.11.5"'),
});

/** Settings of all kinds of machines. */
const machineSettings = z.strictObject({
  /** Labels of the Kubernetes node. */
  labels: labels.optional(),
  /** Annotations of the Kubernetes node. */
  annotations: annotations.optional(),
  /**
   * Taints of the Kubernetes node. `up` also changes them on running nodes, and
   * [keeps the taints of other tools](../clusters.md#labels-and-taints). Startup taints, such as keys that end in
   * `not-ready` or `uninitialized`, are only set on new nodes.
   */
  taints: z
    .array(taint)
    .refine((taints) => new Set(taints.map(({ key, effect }) => `${key}:${effect}`)).size === taints.length, {
      error: "each key once for an effect",
    })
    .optional(),
  /** Kernel parameters. */
  sysctls: sysctls.optional(),
  /** Volumes for pods on disks of the node. */
  userVolumes: z
    .array(userVolume)
    .refine((volumes) => new Set(volumes.map(({ name }) => name)).size === volumes.length, "each name once")
    .optional(),
  /**
   * Restarts the machine if Talos hangs. VMs get a watchdog device; bare-metal machines must have one.
   * @default false
   */
  watchdog: z.boolean().optional(),
  /**
   * Official extensions in addition to those of the release, such as `[siderolabs/iscsi-tools]`. Those of `nodes`, the pool
   * and the node add up. A change upgrades the node.
   */
  extensions: z.array(officialExtensionName).optional(),
  /** Extensions of the release or the pool to leave out, such as `[siderolabs/tailscale]`. */
  excludedExtensions: z.array(z.string().min(1)).optional(),
  /** Set it to false to leave out all extensions of the release. @default true */
  releaseExtensions: z.boolean().optional(),
  /**
   * Kernel arguments in addition to those of the release, such as `[pci=realloc]`. Those of `nodes`, the pool and the node
   * add up. A change upgrades the node.
   */
  kernelArguments: z.array(kernelArgument).optional(),
  /** Set it to false to leave out the kernel arguments of the release. @default true */
  releaseKernelArguments: z.boolean().optional(),
  /**
   * Your own installer image, such as `registry.example.net/talos/installer`. Without a tag, it gets the Talos version
   * of the release as its tag. `false` overrides the pool's installer. A change upgrades the node:
   * [patches.md](../patches.md#your-own-installer).
   * @default built from the release
   */
  installer: z.union([imageReference, versionedInstaller, z.literal(false)]).optional(),
  /** Leaves the link with the node's addresses to your patches, including its routes, its MTU and the VIP. @default false */
  ownLinks: z.boolean().optional(),
  /** Patches of the machine configuration and additional documents, applied last. */
  patches: z.array(patch).optional(),
});

/** Settings of nodes. Those of a node override those of its pool; patches, volumes, extensions, kernel arguments and tags add up. */
export const nodeSettings = machineSettings.extend({
  /** CPU cores of the VM. @default 2 for control plane nodes, 4 for workers */
  cores: z.number().int().min(1).max(512).optional(),
  /** Memory of the VM, in MiB. @default 4096 for control plane nodes, 8192 for workers */
  memoryMiB: z.number().int().min(1).max(4_194_304).optional(),
  // The upper bound rejects a size that was given in MiB by mistake: 10 GiB, the minimum for Talos, would be 10240.
  /** System disk, in GiB. @default 32 for control plane nodes, 64 for workers */
  diskGiB: z.number().int().min(1).max(9999).optional(),
  /**
   * Additional disks for the interfaces scsi1, scsi2, and so on: `[100, { sizeGiB: 400, storage: tank }]`. `none` leaves an
   * interface empty, so that the later disks keep theirs when you [remove a disk](../volumes.md#remove-a-data-disk).
   */
  dataDisksGiB: z
    .array(z.union([diskSize, dataDisk, noDisk]))
    .max(30)
    .optional(),
  /** Storage of the VM's disks. @default the host's or the shared storage */
  storage: z.string().optional(),
  /** CPU type of the VM. @default host */
  cpuType: cpuType.optional(),
  /** CPU sockets of the VM, over which `cores` are spread. @default 1 */
  sockets: z.number().int().min(1).max(4).optional(),
  /** Gives the VM a NUMA node for each socket. @default false */
  numa: z.boolean().optional(),
  /** Adds a balloon device, with which Proxmox VE shows the used memory. It never takes memory away. @default false */
  ballooning: z.boolean().optional(),
  /** Gives each disk of the VM its own controller and I/O thread. @default false */
  iothread: z.boolean().optional(),
  /** Includes the VM's disks in Proxmox VE backups. @default true */
  backup: z.boolean().optional(),
  /** Starts the VM when its host boots. @default true */
  onBoot: z.boolean().optional(),
  /** Order in which the host starts and stops the VM. @default after the guests that have an order */
  startup: startup.optional(),
  /** Additional tags of the VM. Those of `nodes`, the pool and the node add up. */
  tags: z
    .array(z.string().regex(/^[a-z0-9_]([a-z0-9_.-]*[a-z0-9_.])?$/, "lower-case letters, digits, dots and dashes"))
    .optional(),
  /**
   * Enables Proxmox VE 9's high availability, which restarts the VM on another of its pool's hosts if its host fails.
   * Control plane nodes stay on different hosts.
   * @default false
   */
  ha: z.union([z.boolean(), highAvailability]).optional(),
  /**
   * PCI devices that are passed through to the VM, by their names in `proxmox.pciMappings` of `orrery:shared`. The VM
   * runs on a host that has them. `up` restarts a running VM if it has a guest agent; otherwise, run `orrery reboot --power-cycle`.
   */
  pciDevices: z.array(z.string()).max(15).optional(),
  /** USB devices that are passed through to the VM, by their names in `proxmox.usbMappings` of `orrery:shared`. */
  usbDevices: z.array(z.string()).max(14).optional(),
  /** Additional NICs for the VM. */
  networkDevices: z.array(networkDevice).max(31).optional(),
});

/** A GPU that is passed through to the VM. */
const gpu = z.strictObject({
  /** Name in `proxmox.pciMappings` of `orrery:shared`. */
  mapping: z.string(),
  /** Marks the device as the primary GPU. @default false */
  primary: z.boolean().default(false),
});

/** Settings of one VM, by the name that is derived from cluster, pool and number. */
export const nodeOverride = nodeSettings.extend({
  /**
   * Name of the node and its VM, such as `ctrl-00` or `cp1.example.net`. It cannot change later. A domain only becomes part of
   * the hostname, unless a patch sets `registerWithFQDN`. @default the key in `overrides`
   */
  name: nodeName.optional(),
  /** ID of the VM, such as `800`. It can only change after the VM was lost, or restored under another ID. @default id * 1000 + suffix */
  vmId: z.number().int().min(100).max(999_999_999).optional(),
  /**
   * MAC address of the VM's first NIC, such as `bc:24:11:00:00:01`. It cannot change later.
   * @default derived from `id` and suffix
   */
  macAddress: macAddress.optional(),
  /**
   * Marks a VM that another tool has created. It keeps its firmware, disks, devices and firewall; only its name, `host`,
   * `cores`, `sockets` and `memoryMiB` follow the stack file. Its disk sizes only describe existing disks, and `watchdog`
   * needs a device that you add in Proxmox VE. @default false
   */
  imported: z.boolean().optional(),
  /** Leaves the node out while it [waits for repair](../lost-nodes.md#a-machine-that-waits-for-repair). @default false */
  offline: z.boolean().optional(),
  /** Proxmox host of the VM. @default spread over the hosts of the pool */
  host: z.string().optional(),
  /** GPU that is passed through to the VM. `pciDevices` adds other devices. */
  gpu: gpu.optional(),
  /** Addresses, at most one per address family. @default derived from the suffix */
  addresses: nodeAddresses.optional(),
});

export const poolName = z
  .string()
  .regex(/^[a-z]([a-z0-9-]{0,30}[a-z0-9])?$/, "up to 32 lower-case letters, digits and dashes");

/** A named pool of workers with its own suffix range. */
export const workerPool = nodeSettings.extend({
  /** Number of nodes. Their suffixes start at `firstSuffix`. @default 3 in the pool `wk`, 1 in others */
  count: z.number().int().min(0).max(233).optional(),
  /**
   * First suffix of the pool; the node that has it is number 01 in names.
   * @default 21 in the pool `wk`; in others, 31 if `suffixes` are from 31 to 40, 41 for 41 to 50, and so on
   */
  firstSuffix: z.number().int().optional(),
  /** Suffixes of the nodes, instead of `count`. Use it to remove a node in the middle. */
  suffixes: z.array(z.number().int()).optional(),
  /** Hosts of the pool. Nodes on other hosts move, and all others stay. @default all */
  hosts: z.array(z.string()).min(1).optional(),
});

/** Control planes: an odd number, spread over the hosts. */
export const controlPlanes = nodeSettings.extend({
  /** Number of control plane VMs. Set 0 if all are bare metal. @default 3 */
  count: z.number().int().min(0).max(10).optional(),
  /** Suffixes of the nodes, from 11 to 20, instead of `count`. @default from 11 */
  suffixes: z.array(z.number().int()).optional(),
  /** Allows an even number of control plane nodes, including bare metal, with a warning. `import` sets it if needed. @default false */
  allowEvenCount: z.boolean().optional(),
  /** Hosts for the control plane nodes. @default all */
  hosts: z.array(z.string()).min(1).optional(),
});

/** Support for a single-board computer, as the Image Factory lists it. */
const overlay = z.strictObject({
  /** Board, such as `rpi_generic`. */
  name: z.string().regex(/^[a-z0-9][a-z0-9_-]*$/, 'a board such as "rpi_generic"'),
  /** Image of the overlay, such as `siderolabs/sbc-raspberrypi`. */
  image: z.string().regex(/^[a-z0-9-]+\/[a-z0-9-]+$/, 'an overlay such as "siderolabs/sbc-raspberrypi"'),
  /** Options of the overlay, such as `{ configTxtAppend: "dtoverlay=disable-bt" }`. */
  options: z
    .record(
      z.string().regex(/^[a-z][a-zA-Z]+$/, 'an option such as "configTxtAppend"'),
      // Other text has several spellings in YAML, and the ID of a schematic depends on them.
      z
        .string()
        .regex(/^[!-~][ -~\n]*$/, "ASCII text that starts with a visible character")
        .refine(
          (text) => !/ $/m.test(text) && !text.endsWith("\n\n"),
          "no spaces at the end of a line, and no empty line at the end",
        ),
    )
    .optional(),
});

/** A bare-metal node. */
export const metalNode = machineSettings.extend({
  /** Name of the node, which can have a domain. @default derived from role and suffix */
  name: nodeName.optional(),
  /** Role of the machine. */
  role: z.enum(["controlplane", "worker"]),
  /** Suffix of the node: 11 to 20 for control plane nodes, 21 to 253 for workers. */
  suffix: z.number().int(),
  /** Leaves the node out while it [waits for repair](../lost-nodes.md#a-machine-that-waits-for-repair). @default false */
  offline: z.boolean().optional(),
  /** MAC address of the network interface. @default `interface`, or the only one of the machine */
  macAddress: macAddress.optional(),
  /** Name of the network interface. BGP needs it. Without it or `bond`, the machine accepts IPv6 router advertisements. */
  interface: interfaceName.optional(),
  /** Bond that gets the node's addresses. Its name is `interface`, or `bond0`. @default none */
  bond: z
    .strictObject({
      /** Names or MAC addresses of its ports. */
      links: z
        .array(z.union([macAddress, interfaceName], { error: "the name or the MAC address of a port" }))
        .min(1)
        .refine((links) => new Set(links).size === links.length, "each port once")
        .refine(
          (links) => new Set(links.map((link) => link.includes(":"))).size < 2,
          "only names or only MAC addresses",
        ),
      /** Mode. `802.3ad` needs LACP on the switch. @default active-backup */
      mode: z
        .enum(["active-backup", "802.3ad", "balance-rr", "balance-xor", "broadcast", "balance-tlb", "balance-alb"])
        .default("active-backup"),
    })
    .optional(),
  /** 802.1Q tag of the node's addresses, on the interface or the bond. @default untagged */
  vlanId: z.number().int().min(1).max(4094).optional(),
  /** Gets the IPv4 address and route from DHCP. The server must reserve the node's address for it. @default false */
  dhcp: z.boolean().optional(),
  /** Addresses, at most one per address family. @default derived from the suffix */
  addresses: nodeAddresses.optional(),
  /** Address in maintenance mode, if it differs from the final one. Also used to find or replace the machine. */
  maintenanceAddress: ipAddress.optional(),
  /** Stack whose add-on `tinkerbell` boots the empty machine over the network, also after a reset. After you change `macAddress`, deploy that stack too. @default you boot it from its image */
  netboot: z.string().optional(),
  /** Disk to install to: a selector, or a link in `/dev/disk/by-id`. Names in `/dev` can change between boots. */
  installDisk: z.union([
    z.string().regex(/^\/dev\//, 'a device path such as "/dev/disk/by-id/nvme-eui.0025388b"'),
    z
      .strictObject({
        /** Model, with wildcards. */
        model: z.string().optional(),
        /** Serial number. */
        serial: z.string().optional(),
        /** World-wide ID. */
        wwid: z.string().optional(),
        /** Path on the bus. */
        busPath: z.string().optional(),
        /** Kind of disk. */
        type: z.enum(["ssd", "hdd", "nvme", "sd"]).optional(),
        /** Size with comparison, such as `>= 100GB`. */
        size: z
          .string()
          .regex(/^(==|<=|>=|<|>)?\s*\d+(\.\d+)?\s*([kKMGTP]i?)?B?$/, 'a size such as ">= 100GB"')
          .optional(),
      })
      .refine((selector) => Object.keys(selector).length > 0, "at least one property of the disk"),
  ]),
  /**
   * Installs the system that is signed for Secure Boot. Choose it before the machine is installed.
   * @default `image.secureBoot` of the release
   */
  secureBoot: z.boolean().optional(),
  /** Overlay for a single-board computer, such as `{ name: rpi_generic, image: siderolabs/sbc-raspberrypi }`. */
  overlay: overlay.optional(),
});

export type NodeSettings = z.output<typeof nodeSettings>;
export type NodeOverride = z.output<typeof nodeOverride>;
export type MetalNode = z.output<typeof metalNode>;
