/** Decides which volumes were on replaced disks, and reads and writes the annotation that their PVCs get. */
import { posix } from "node:path";
import type { ClaimObject, VolumeObject } from "../../../../operations/clients/objects.ts";
import type { Erasure } from "../../../../operations/observed/storage/erased-claims.ts";

/** Its value starts with the PVC's UID, because tools and people copy annotations to other objects. */
export const erasedAnnotation = "orrery/data-lost";

/**
 * Time of the PVC's last mark or restore, in ISO 8601. It stays when the user removes the mark, so a PVC without it has
 * never had one, or is from an earlier etcd snapshot.
 */
export const checkedAnnotation = "orrery/data-checked";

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

/** Pods mount these to look at the node, and store nothing there. */
const systemFolders: readonly string[] = ["/var/run", "/var/log", "/var/lib/kubelet", "/var/lib/containerd"];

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
