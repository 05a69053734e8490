/**
 * Determines which data a node loses when Orrery replaces its disks. A missing folder can't show that loss later: LVM
 * and ZFS volumes have no folder, and the kubelet or Talos recreates the folders of other volumes. So each affected PVC
 * gets an annotation before its node gets the new disks.
 */
import { deviceEntries } from "../../../proxmox/vms/host-devices.ts";
import type { VmValues } from "../../../proxmox/vms/vm-volumes.ts";
import { documentsOf } from "../../../talos/config/configuration-diff.ts";
import { listAt } from "../../../talos/config/patches/stack-patches.ts";
import { isWritable } from "../install-disk.ts";
import type { SeenDisk } from "./disk-contents.ts";

/** The data that survives when a node's disks are replaced. The system disk never does. */
export interface Erasure {
  /** Whether its other disks have survived. Unknown if the VM has a passed-through device, which may be a disk. */
  keepsDisks: boolean | "unknown";
  /** Folders in `/var` that can be on its other disks. */
  mounts: string[];
  /** Folders in `/var` that are not on the node. */
  shares: string[];
}

/** VM settings that pass through a device or a folder of the host, which can hold data and outlives the VM. */
const hostDevice = /^(hostpci|usb|virtiofs)/;

/** Partitions of Talos that hold no volumes. */
const bootLabels: readonly string[] = ["EFI", "BIOS", "BOOT", "META", "STATE"];

/** Returns which folders can survive, from a node's machine configuration. The result contains none of its secrets. */
export function erasureOf(keepsDisks: Erasure["keepsDisks"], configuration: string): Erasure {
  const documents = documentsOf(configuration);
  const mounts = documents.flatMap((document) => [
    ...listAt(document, "machine.disks").flatMap((disk) => listAt(disk, "partitions").map((each) => each.mountpoint)),
    ...listAt(document, "machine.kubelet.extraMounts").map(
      ({ source, destination }) => source !== destination && destination,
    ),
  ]);
  return {
    keepsDisks,
    mounts: ["/var/mnt", ...mounts].filter((folder) => typeof folder === "string"),
    shares: documents.flatMap(({ kind, name }) => (kind === "ExternalVolumeConfig" ? `/var/mnt/${name}` : [])),
  };
}

/** Returns whether a disk can outlive a lost VM. @param recorded its devices, as noted in Pulumi's state */
export function outlivesVm(inputs: VmValues, recorded: readonly string[] = []): boolean {
  return [...deviceEntries(inputs), ...recorded].some((entry) => hostDevice.test(entry));
}

/** Returns what a machine in maintenance mode has lost; undefined if it still has a partition for `/var`. */
export function erasureOn(disks: readonly SeenDisk[], configuration: string): Erasure | undefined {
  const own = disks.filter((disk) => isWritable(disk) && !disk.isBootMedium);
  if (own.some(({ contents }) => contents?.includes("EPHEMERAL"))) return undefined;
  const keepsDisks = own.some(({ contents }) => !contents?.every((name) => bootLabels.includes(name)));
  return erasureOf(keepsDisks, configuration);
}
