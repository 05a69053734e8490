import { randomUUID } from "node:crypto";
import type { Properties } from "../protocol/properties.ts";

export interface HostState {
  threads: number;
  memoryMiB: number;
  /** @default the common ones */
  bridges?: string[];
  /** @default that of all other hosts */
  cpuModel?: string;
  /** PCI devices by address, such as `0000:00:02.0`, and USB devices by port, such as `1-8.2`. */
  devices: Record<string, { id: string }>;
}

export interface HostBoot {
  /** Real time of the last boot. @default long ago */
  atMs?: number;
  /** @default no reboot is in progress */
  stage?: "requested" | "stopping" | "off" | "starting";
  /** Requests until the next stage. @default 0 */
  requests?: number;
  /** Storages that stay inactive after a boot. @default none */
  brokenStorages?: string[];
}

/** Ceph with one monitor and one OSD on each host. */
export interface CephState {
  /** Severities of lasting health checks, by name. @default none */
  checks?: Record<string, "HEALTH_WARN" | "HEALTH_ERR">;
  /** @default none */
  muted?: string[];
  /** @default false */
  noout?: boolean;
  /** Services that are not safe to stop: `osd.1`. @default none */
  needed?: string[];
  /** Hosts whose OSD is down and marked out, which causes no warning. @default none */
  lostOsds?: string[];
}

/** A storage. If it is not shared, each host has its own content. */
export interface StorageState {
  shared: boolean;
  content: string[];
  /** Size per host, unless it is shared. */
  sizeGiB: number;
}

/** An ISO or disk image on a storage. */
export interface FileState {
  sizeMiB: number;
  contentType: string;
  /** Source URL; absent for uploads. */
  url?: string;
}

/** A disk of a VM, or its EFI or cloud-init volume. */
export interface VolumeState {
  storage: string;
  sizeGiB: number;
  /** Format of an unused disk. @default raw */
  format?: string;
  /** Number in its name. @default its position among the volumes of the VM */
  number?: number;
  /** Volume that was already attached to the interface and belongs to another VM: `rbd-vm:vm-9999-pvc-1`. */
  takenOver?: string;
  /** Data that a test has written to it. A copy has the content of that moment. @default it is empty */
  content?: string;
}

/** A snapshot or a backup. */
export type SavedVm = Pick<VmState, "config" | "volumes" | "identity">;

export interface VmState {
  vmId: number;
  host: string;
  status: "running" | "stopped";
  /** Content of its configuration file, in the format of `VmLegacy`. */
  config: Properties;
  /** Its SMBIOS UUID, which is empty without `smbios1`, and the time of its creation in seconds. @default see `identityOf` */
  identity?: { uuid: string; ctime?: number };
  /** Memory since the last start; a change requires a power cycle. */
  running?: { memory?: Properties };
  /** Hardware that it still runs with, as in the configuration file. @default no change is pending */
  applied?: Record<string, string>;
  /** Addresses of the PCI devices that it got at its last start. @default the first of each mapping */
  pciDevices?: string[];
  /** The `smbios1` that it still runs with. @default no change is pending */
  appliedSmbios?: string;
  /** Address in the cloud-init image that Cluster API has uploaded. @default none */
  address?: string;
  /** Bytes that the guest has sent. @default 0 */
  sent?: number;
  /** Task that blocks others, such as `backup`. @default none */
  lock?: string;
  /** Names of its snapshots. @default none */
  snapshots?: string[];
  /** By the name of a snapshot. @default the snapshot has all volumes of the VM */
  savedStates?: Record<string, SavedVm>;
  /** Hosts to which its volumes are replicated. @default none */
  replicas?: string[];
  /** Its last task `qmshutdown`. @default none */
  lastShutdown?: { number: number; log: string[] };
  /** Whether high availability has given up starting it. @default false */
  hasHaError?: boolean;
  /** Whether its guest ignores the requests of Proxmox VE to shut down. @default false */
  isHung?: boolean;
  /** By interface: `scsi0`, `efidisk0`, `ide2`. */
  volumes: Record<string, VolumeState>;
  /** Files of storages on its data disks, by path. @default none */
  dataFiles?: Record<string, string>;
  /** Attached volumes of other VMs, by interface: `rbd-vm:vm-9999-pvc-1` on `scsi1`. @default none */
  plugged?: Record<string, string>;
}

export interface SdnObject {
  kind: "controller" | "zone" | "vnet" | "subnet";
  id: string;
  config: Properties;
}

/** Firewall settings of the data center or a VM. */
export interface FirewallScope {
  options?: Properties;
  rules: Properties[];
  ipsets: Record<string, Properties>;
}

export interface ProxmoxState {
  /** `user@realm!token=secret` */
  apiToken: string;
  hosts: Record<string, HostState>;
  /** Further installations of Proxmox VE, by name. @default all hosts are in one cluster */
  separate?: Record<string, { hosts: string[] } & Pick<ProxmoxState, "securityGroups" | "pciMappings" | "usbMappings">>;
  /** Names of installations, by host and port. @default none */
  endpoints?: Record<string, string>;
  /** @default none */
  offlineHosts?: string[];
  /** Hosts that are listed as online, but whose `pveproxy` does not run. @default none */
  hostsWithoutApi?: string[];
  /** By host. @default no host has rebooted */
  boots?: Record<string, HostBoot>;
  /** @default not installed */
  ceph?: CephState;
  storages: Record<string, StorageState>;
  /** Virtual time until which each storage is locked, by {@link fileKey}. @default none is */
  storageLocks?: Record<string, number>;
  /** Warnings of the last task `qmdestroy`, by VM ID. @default none */
  deletionLogs?: Record<string, string[]>;
  /** Release of Proxmox VE. @default 9.2 */
  release?: string;
  bridges: string[];
  /** By {@link fileKey}. */
  files: Record<string, FileState>;
  /** Number of downloads by {@link fileKey}. */
  downloads: Record<string, number>;
  vms: Record<string, VmState>;
  /** Volumes of a CSI plugin and of deleted VMs, by {@link fileKey}. @default none */
  volumes?: Record<string, Pick<VolumeState, "sizeGiB" | "content">>;
  /** Containers by ID; the lab does not create any. @default none */
  containers?: Record<string, { host: string; name: string; net0?: string }>;
  /** Configured and applied objects, by `<kind>/<id>`. */
  sdn: {
    wanted: Record<string, SdnObject>;
    applied: Record<string, SdnObject>;
    /** Hosts without an IPv6 default route. @default none */
    withoutIpv6Route?: string[];
    /** Log lines of the VNets that the last reload has skipped, by host and VNet. @default none */
    skipped?: Record<string, Record<string, string>>;
    /** Fabrics (`<fabric>`) and their hosts (`<fabric>_<host>`) with changes that the next apply commits. @default none */
    pendingFabrics?: string[];
    /** Changes of prefix lists and of the entries of route maps that the next apply commits, by ID. @default none */
    pendingFilters?: Partial<
      Record<"prefix-lists" | "route-maps", [id: string, state: "new" | "changed" | "deleted"][]>
    >;
    /** Differences of `/etc/network/interfaces.new` by host, which the next apply activates too. @default none */
    pendingInterfaces?: Record<string, string>;
  };
  /** By `cluster`, `host/<name>`, `vnet/<id>`, and `vm/<id>` for VMs and containers. */
  firewall: Record<string, FirewallScope>;
  securityGroups: Record<string, { comment?: string; rules: Properties[] }>;
  pciMappings: Record<string, Properties>;
  /** A stored lab can lack it. */
  usbMappings?: Record<string, Properties>;
  /** High availability: resources and rules by their IDs. @default none */
  ha?: Record<"resources" | "rules", Record<string, Properties>>;
  pools: string[];
  /** Pool outside of which the token can only list VMs, like that of the manual. @default none: it can change all */
  tokenPool?: string;
  /** Whether the token lacks `Datastore.Allocate`, like that of the manual. @default false */
  keepsFiles?: boolean;
  /** Whether the token has `Datastore.Allocate` without being an administrator, like that of older token scripts. @default false */
  deletesFiles?: boolean;
  /** Whether the VM that reserves the ID 9999 is missing. The lab only shows that VM in `/cluster/nextid`. @default false */
  lacksPlaceholder?: boolean;
  /** The datacenter option `next-id` of Proxmox VE 9.3. @default none */
  nextId?: { lower?: number; upper?: number; unique?: 1; enforce?: 1 };
  /** IDs of the VMs that were deleted while `nextId` was set. @default none */
  usedIds?: number[];
  /** Whether the token of Cluster API can create VMs outside of pools. @default false */
  clonesAnywhere?: boolean;
}

declare module "../world/state.ts" {
  interface WorldParts {
    proxmox: ProxmoxState;
  }
}

export function emptyProxmox(): ProxmoxState {
  return {
    apiToken: `orrery@pve!lab=${randomUUID()}`,
    hosts: {},
    storages: {},
    bridges: [],
    files: {},
    downloads: {},
    vms: {},
    sdn: { wanted: {}, applied: {} },
    firewall: {},
    securityGroups: {},
    pciMappings: {},
    pools: [],
  };
}

/** Returns the key of a file: one for shared storages, and one per host for others. */
export function fileKey(state: ProxmoxState, host: string, volumeId: string): string {
  const storage = volumeId.split(":")[0] ?? "";
  const place = state.storages[storage]?.shared ? installationOf(state, host) : host;
  return place ? `${place}/${volumeId}` : volumeId;
}

export function installationOf({ separate = {} }: ProxmoxState, host: string): string {
  return Object.keys(separate).find((name) => separate[name]?.hosts.includes(host)) ?? "";
}
