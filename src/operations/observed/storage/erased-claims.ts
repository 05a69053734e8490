/**
 * PVCs whose volumes were on disks that Orrery has replaced. No folder shows that loss: LVM and ZFS have none, and the
 * kubelet or Talos creates others again. So the PVC gets an annotation before its node gets the new disks.
 */
import { posix } from "node:path";
import { deviceEntries } from "../../../proxmox/vms/host-devices.ts";
import type { VmValues } from "../../../proxmox/vms/vm-volumes.ts";
import { documentsOf } from "../../../talos/config/configuration-diff.ts";
import { listAt } from "../../../talos/config/patches/stack-patches.ts";
import type { ClaimObject, VolumeObject } from "../../clients/objects.ts";
import { isWritable } from "../install-disk.ts";
import type { SeenDisk } from "./disk-contents.ts";

/** Its value starts with the PVC's UID, because tools and people copy annotations to other objects. */
export const erasedAnnotation = "orrery/data-lost";

/**
 * Time of the PVC's last mark or restore, in ISO 8601. It stays when the user removes the mark, so a PVC without it has
 * never had one, or is from an earlier snapshot of etcd.
 */
export const checkedAnnotation = "orrery/data-checked";

/** The system disk of a node is always among the replaced disks. */
export interface Erasure {
  /** Whether its other disks have survived. For a device of the host, that is unknown. */
  keepsDisks: boolean | "unknown";
  /** Folders in `/var` that can be on its other disks. */
  mounts: string[];
  /** Folders in `/var` that are not on the node. */
  shares: string[];
}

export type Certainty = "certain" | "possible";

export interface Mark {
  certainty: Certainty;
  /** Time of the loss in ISO 8601, if later backups can be empty. @default the backups stopped in time */
  since?: string;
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

export function isErased(claim: ClaimObject): boolean {
  return markOf(claim) !== undefined;
}

export function markOf({ metadata: { uid, annotations } }: ClaimObject): Mark | undefined {
  const text = annotations?.[erasedAnnotation] ?? "";
  const [, owner, possibly, since] = /^(\S+)( possibly)?(?: since ([\d:TZ-]+))?$/.exec(text) ?? [];
  return owner && owner === uid ? { certainty: possibly ? "possible" : "certain", since } : undefined;
}

export function markText(uid: string, { certainty, since }: Mark): string {
  return `${uid}${certainty === "possible" ? " possibly" : ""}${since ? ` since ${since}` : ""}`;
}

/** @param configuration machine configuration of the node, of which the result has no secrets */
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

/** Returns whether a disk can outlive a lost VM. @param recorded the devices in its record */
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

/** Returns whether a volume of the node was on the replaced disks; undefined if it was not. */
export function lossBy(erasure: Erasure, volume: VolumeObject): Certainty | undefined {
  if (isErasedBy(erasure, volume)) return "certain";
  const isPossible = erasure.keepsDisks === "unknown" && isErasedBy({ ...erasure, keepsDisks: false }, volume);
  return isPossible ? "possible" : undefined;
}

function isErasedBy({ keepsDisks, mounts, shares }: Erasure, { metadata, spec }: VolumeObject): boolean {
  const { csi, local, hostPath } = spec;
  if (csi) return !keepsDisks && diskDrivers.includes(csi.driver);
  const given = (local ?? hostPath)?.path;
  if (given === undefined || /Socket|Device/.test(hostPath?.type ?? "")) return false;
  const path = posix.normalize(given);
  const isIn = (folder: string): boolean => `${path}/`.startsWith(posix.join(folder, "/"));
  // Its missing folder shows the loss, because nothing creates that again.
  if (local && metadata.name.startsWith("pvc-") && path.includes(`/${metadata.name}`)) return false;
  // The kubelet formats an empty device. With `ip-`, it belongs to an iSCSI server.
  if (local && isIn("/dev")) return !keepsDisks && !path.includes("/by-path/ip-");
  if (!path.startsWith("/var/") || [...systemFolders, ...shares].some(isIn)) return false;
  return !keepsDisks || !mounts.some(isIn);
}
