/**
 * Finds scheduled volume backups that no longer fit their storage. A VolSync ReplicationSource keeps the copy method
 * that it was created with, and a VolumeSnapshot keeps its class.
 * Source: github.com/backube/volsync, v0.16.0: internal/controller/volumehandler/volumehandler.go.
 */
import { orrery } from "../config/command-name.ts";
import type { ClaimObject } from "../operations/clients/objects.ts";
import {
  classBeside,
  lacksSnapshots,
  type SnapshotClass,
  snapshotClassType,
  usableSnapshotClasses,
} from "../operations/observed/storage/snapshot-classes.ts";
import type { ClusterView, Finding } from "./addon.ts";
import type { StorageClass } from "./reclaim-policy.ts";

interface Source {
  metadata: { name: string; namespace: string };
  spec: { sourcePVC?: string; restic?: { copyMethod?: string; volumeSnapshotClassName?: string } };
}

export async function copyMethodCheck({ list, stack }: ClusterView): Promise<Finding[]> {
  const sources = await list<Source>("replicationsources.volsync.backube", { selector: "orrery/backup=backup" });
  if (sources.length === 0) return [];
  const [claims, classes, snapshotClasses] = await Promise.all([
    list<ClaimObject>("persistentvolumeclaims"),
    list<StorageClass>("storageclasses"),
    list<SnapshotClass>(snapshotClassType),
  ]);
  return sources.flatMap(({ metadata: { namespace }, spec: { sourcePVC, restic = {} } }): Finding | [] => {
    const claim = claims.find(({ metadata }) => metadata.name === sourcePVC && metadata.namespace === namespace);
    if (!claim) return [];
    const storage = classes.find(({ metadata }) => metadata.name === classBeside(claim));
    const usable = usableSnapshotClasses(storage, snapshotClasses);
    const used = restic.copyMethod === "Snapshot" ? restic.volumeSnapshotClassName : undefined;
    if (used === undefined ? usable.length === 0 : usable.includes(used)) return [];
    const method = usable.length > 0 ? `the snapshot class ${usable[0]}` : "reading the live volume";
    const stuck = used && usable.length > 0 ? "; if it waits for an earlier VolumeSnapshot, delete that" : "";
    return {
      kind: "addon-setting",
      subject: `PVC ${namespace}/${sourcePVC}`,
      reason: reasonFor(used, storage, snapshotClasses),
      next: () =>
        `run \`${orrery(`backup ${stack.split("/").at(-1)}`)}\`, which switches its backups to ${method}${stuck}`,
    };
  });
}

function reasonFor(used: string | undefined, storage: StorageClass | undefined, all: readonly SnapshotClass[]): string {
  if (used === undefined) return "its backups still read the live volume, although its storage now has snapshots";
  if (!storage) return "its backups fail, because they copy the volume in a storage class that no longer exists";
  if (lacksSnapshots(storage.provisioner))
    return "its backups fail, because Proxmox CSI cannot take snapshots with an API token";
  if (storage.reclaimPolicy === "Retain")
    return `each backup leaves a volume behind, because the storage class ${storage.metadata.name} now has the policy Retain`;
  return all.some(({ metadata, deletionPolicy }) => metadata.name === used && deletionPolicy === "Retain")
    ? `each backup leaves a snapshot behind, because the snapshot class ${used} now has the policy Retain`
    : `its backups fail, because the snapshot class ${used} is gone or no longer fits the volume`;
}
