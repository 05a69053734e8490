/**
 * Interfaces between Talos machines and the rest of the lab. The hypervisor starts and stops machines; the machines ask
 * Kubernetes whether a CNI runs; Kubernetes asks which nodes run.
 */

import type { ClientCredentials } from "./client-credentials.ts";

/** Hardware of a machine when it starts. */
export interface MachineHardware {
  /** `vm/102011` or `metal/<mac address>`. */
  key: string;
  /** In its SMBIOS tables. @default it reports none */
  uuid?: string;
  /** Model in its SMBIOS tables. @default it reports none */
  productName?: string;
  /** Manufacturer of its CPU in its SMBIOS tables. @default it reports none */
  processor?: string;
  /** @default amd64 */
  architecture?: string;
  cores: number;
  memoryMiB: number;
  disks: LabDisk[];
  /** IDs of PCI devices, such as `10de:2504`, and names of ports to the hypervisor. @default none */
  devices?: string[];
  /** Of a VM outside the lab. @default that of the lab's VM, or the one in the key */
  macAddress?: string;
  /** @default eth0 */
  networkInterface?: string;
  /** Addresses in maintenance mode, without prefix lengths: from cloud-init or DHCP. */
  addresses: string[];
  /** Address that DHCP gives it at its next reboot. @default it keeps its lease */
  reservation?: string;
  /** Whether its firmware enforces Secure Boot. @default if it has a signed system */
  secureBoot?: boolean;
  /** Image that it boots if its disk is empty. If undefined, it does not boot. */
  bootImage?: { talosVersion: string; schematic: string; platform: "nocloud" | "metal" };
}

export interface LabDisk {
  /** `sda` */
  name: string;
  sizeGiB: number;
  /** Only the disks of VMs have one. */
  busPath?: string;
  /** A VM does not boot from such a disk. On bare metal, one partition with data fills it. @default false */
  isData?: boolean;
  /** Further fields of Talos' resource `Disk`. @default none */
  properties?: object;
  /** Contents from another system: a partition table (`gpt`, `dos`) or a file system. @default nothing */
  contents?: { format: string; label?: string; partitions?: Partition[] };
  /** The LVM volume group on it, which has one volume. @default none */
  volumeGroup?: string;
  /** Whether it has the copies of a label of Ceph, which a fast wipe leaves. Talos does not see them. @default false */
  hasCephLabels?: boolean;
}

export interface Partition {
  format: string;
  label?: string;
  sizeGiB: number;
}

/** Functions for the hypervisor. */
export interface MachinePower {
  /** Starts a machine. It boots from its disk if Talos is installed, otherwise into maintenance mode. */
  powerOn(hardware: MachineHardware): void;
  powerOff(key: string): void;
  /** Adds or enlarges disks while the machine runs. @default it detects them at its next start */
  changeDisks?(hardware: MachineHardware): void;
  /** Returns whether a machine runs no system, because its firmware has found none. @default it runs one */
  isIdle?(key: string): boolean;
  /**
   * Asks a machine to shut down, through its guest agent if that runs, and otherwise with the power button.
   * @returns seconds that a blocked drain takes. @default it needs no time
   */
  beginShutdown?(key: string, hasAgent: boolean): number;
  /** Is called when a machine has switched itself off. @default nothing */
  onHalt?: (key: string) => void;
  /** Interrupts the network of a machine for some seconds. */
  disconnect(key: string): void;
  /** Deletes a machine and its disks. If it was an etcd member, it is still in the cluster's member list. */
  destroyed(key: string): void;
}

/** A static pod as Kubernetes shows it. */
export interface MirrorPod {
  /** Version of the configuration with which it was started. */
  version: string;
  container: string;
  /** @default unknown */
  image?: string | undefined;
  isReady: boolean;
  crashes: boolean;
  /** Whether it only runs as a standby. @default false */
  exitsAsLeader?: boolean;
}

/** A node that runs Talos with a configuration. */
export interface RunningNode {
  name: string;
  addresses: string[];
  role: "controlplane" | "worker";
  /** Labels in the machine configuration. */
  labels: Record<string, string>;
  /** Labels with which its kubelet registers. @default none */
  kubeletLabels?: Record<string, string>;
  /** @default none */
  annotations?: Record<string, string>;
  /** Taints with which it registers: key to `value:effect`. */
  taints: Record<string, string>;
  /** Taints that Talos tries to set at any time. @default `taints` for a control plane, none for a worker */
  talosTaints?: Record<string, string>;
  /** Whether it is a control plane that only runs system pods. @default false */
  rejectsPods?: boolean;
  /** Pod ranges of the cluster in the machine configuration. @default unknown */
  podSubnets?: string[];
  /** Kubernetes version of its kubelet, such as `v1.31.4`. */
  kubeletVersion: string;
  /** Talos version that it runs, such as `v1.11.5`. */
  talosVersion: string;
  /** Virtual time of its last boot. */
  runningSinceMs: number;
  /** Its static pods by name. @default ready ones on a control plane */
  staticPods?: Record<string, MirrorPod>;
  /** Whether Kubernetes has noticed that its kubelet does not report. @default false */
  isSilent?: boolean;
  /** Certificate that its controller manager gives to pods, PEM. @default none */
  publishedCa?: string;
  /** Its machine. @default unknown */
  hardware?: Pick<MachineHardware, "cores" | "memoryMiB"> & { key?: string };
}

/** Facts about machines for the Kubernetes API that runs on them. */
export interface ClusterMachines {
  /** Returns whether the endpoint answers: etcd has a quorum, and the API server that has the VIP is ready. */
  hasApi(clusterId: string): boolean;
  runningNodes(clusterId: string): RunningNode[];
  /**
   * Finds the cluster of a Kubernetes endpoint and a client certificate.
   * @returns undefined if no running control plane has the endpoint or knows the certificate's issuer
   */
  clusterAt?(server: string, clientCertificatePem: string): string | undefined;
  /**
   * Returns why the API server of an endpoint and a client refuse each other; undefined if they do not, or none runs.
   * @param address of the control plane that gets the request. @default the one that holds the VIP
   */
  refusalAt?(server: string, client: ClientCredentials, address?: string): string | undefined;
}

/** A part of a Kubernetes object or a machine configuration, whose APIs check it. */
// biome-ignore lint/suspicious/noExplicitAny: open YAML
export type Yaml = any;

/** A Kubernetes object as returned by the API. */
export interface KubernetesObject {
  apiVersion: string;
  kind: string;
  metadata: {
    name: string;
    namespace?: string;
    labels?: Record<string, string>;
    annotations?: Record<string, string>;
    ownerReferences?: Yaml[];
    [key: string]: unknown;
  };
  spec?: Yaml;
  status?: Yaml;
  [key: string]: unknown;
}

/** Changed fields of an object. */
export interface FieldChange {
  /** Field manager: `kubectl-patch`. */
  manager: string;
  fields: Record<string, unknown>;
}
