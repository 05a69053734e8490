/**
 * PVCs whose volumes were on disks that Orrery has replaced. No folder shows that loss: LVM and ZFS have none, and the
 * kubelet or Talos creates others again. So the PVC gets an annotation before its node gets the new disks.
 */
import { posix } from "node:path";
import { documentsOf } from "../../../machines/config/configuration-diff.ts";
import { listAt } from "../../../machines/config/patches/stack-patches.ts";
import { deviceEntries } from "../../../machines/proxmox/vms/host-devices.ts";
import type { VmValues } from "../../../machines/proxmox/vms/vm-volumes.ts";
import type { ClaimObject, VolumeObject } from "../../clients/objects.ts";
import { isWritable } from "../install-disk.ts";
import type { SeenDisk } from "./disk-contents.ts";

/** Its value is the PVC's UID, because tools and people copy annotations to other objects. */
export const erasedAnnotation = "orrery/data-lost";

/** The system disk of a node is always among the replaced disks. */
export interface Erasure {
  /** Whether another disk, such as a device of the host, can have survived. */
  keepsDisks: boolean;
  /** Machine configuration of the node. */
  configuration: string;
}

/** OpenEBS' LVM and ZFS, TopoLVM, and metal-stack's LVM. Other drivers can have a copy elsewhere. */
const diskDrivers: readonly string[] = [
  ...["local.csi.openebs.io", "zfs.csi.openebs.io"],
  ...["topolvm.io", "topolvm.cybozu.com", "lvm.csi.metal-stack.io"],
];

/** A device of the host can be a disk, and outlives its VM. */
const hostDevice = /^(hostpci|usb|virtiofs)/;

/** Pods mount these to look at the node, and store nothing there. */
const systemFolders: readonly string[] = ["/var/run", "/var/log", "/var/lib/kubelet", "/var/lib/containerd"];

/** Partitions of Talos that hold no volumes. */
const bootLabels: readonly string[] = ["EFI", "BIOS", "BOOT", "META", "STATE"];

export function isErased({ metadata: { uid, annotations } }: ClaimObject): boolean {
  return uid !== undefined && annotations?.[erasedAnnotation] === uid;
}

/** Returns whether a disk can outlive a lost VM. @param recorded the devices in its record */
export function outlivesVm(inputs: VmValues, recorded: readonly string[] = []): boolean {
  return [...deviceEntries(inputs), ...recorded].some((entry) => hostDevice.test(entry));
}

/** Returns what a machine in maintenance mode has lost; undefined if it still has a partition for `/var`. */
export function erasureOn(disks: readonly SeenDisk[], configuration: string): Erasure | undefined {
  const own = disks.filter((disk) => isWritable(disk) && !disk.isBootMedium);
  if (own.some(({ contents }) => contents?.includes("EPHEMERAL"))) return undefined;
  const keepsDisks = own.some(({ contents }) => !contents?.every((name) => bootLabels.includes(name)));
  return { keepsDisks, configuration };
}

/** Returns whether a volume of the node was certainly on the replaced disks. */
export function isErasedBy({ keepsDisks, configuration }: Erasure, { metadata, spec }: VolumeObject): boolean {
  const { csi, local, hostPath } = spec;
  if (csi) return !keepsDisks && diskDrivers.includes(csi.driver);
  const given = (local ?? hostPath)?.path;
  if (given === undefined || /Socket|Device/.test(hostPath?.type ?? "")) return false;
  const path = posix.normalize(given);
  const isIn = (folder: unknown): boolean =>
    typeof folder === "string" && `${path}/`.startsWith(posix.join(folder, "/"));
  // Its missing folder shows the loss, because nothing creates that again.
  if (local && metadata.name.startsWith("pvc-") && path.includes(`/${metadata.name}`)) return false;
  // The kubelet formats an empty device. With `ip-`, it belongs to an iSCSI server.
  if (local && isIn("/dev")) return !keepsDisks && !path.includes("/by-path/ip-");
  if (!path.startsWith("/var/") || systemFolders.some(isIn)) return false;
  const documents = documentsOf(configuration);
  if (documents.some(({ kind, name }) => kind === "ExternalVolumeConfig" && isIn(`/var/mnt/${name}`))) return false;
  if (!keepsDisks) return true;
  const elsewhere = documents.flatMap((document) => [
    ...listAt(document, "machine.disks").flatMap((disk) => listAt(disk, "partitions").map((each) => each.mountpoint)),
    ...listAt(document, "machine.kubelet.extraMounts").map(
      ({ source, destination }) => source !== destination && destination,
    ),
  ]);
  return !["/var/mnt", ...elsewhere].some(isIn);
}
