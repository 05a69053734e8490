/** Selects the StorageClass and the VolumeSnapshotClass with which a backup copies a volume. Pure functions. */

import type { KubernetesObject } from "../../../model/facts.ts";
import type { ClaimObject } from "../../clients/objects.ts";

export interface StorageClass {
  provisioner: string;
  reclaimPolicy?: string;
}

export const snapshotClassType = "volumesnapshotclasses.snapshot.storage.k8s.io";

export interface SnapshotClass extends KubernetesObject {
  driver: string;
  deletionPolicy: string;
  parameters?: { type?: string };
}

/** Returns the StorageClass for a backup's cache or copy of a PVC; undefined (the default class) for a static PV. */
export function classBeside(claim: ClaimObject): string | undefined {
  return isStatic(claim) ? undefined : claim.spec.storageClassName;
}

/**
 * Returns whether a driver accepts snapshot classes, but never finishes a snapshot. Proxmox CSI needs the password of
 * `root@pam` for snapshots, but only has an API token.
 * Source: github.com/sergelogvinov/proxmox-csi-plugin: docs/volumesnapshot.md.
 */
export function lacksSnapshots(driver: string): boolean {
  return driver === "csi.proxmox.sinextra.dev";
}

/**
 * Returns the VolumeSnapshotClasses that a backup can use. With `Retain`, each backup would leave a volume or a
 * snapshot behind. Longhorn's other type of snapshots needs its own backup target.
 */
export function usableSnapshotClasses(storage: StorageClass | undefined, all: readonly SnapshotClass[]): string[] {
  if (!storage || storage.reclaimPolicy === "Retain" || lacksSnapshots(storage.provisioner)) return [];
  return all
    .filter(
      ({ driver, deletionPolicy, parameters }) =>
        driver === storage.provisioner &&
        deletionPolicy === "Delete" &&
        (driver !== "driver.longhorn.io" || parameters?.type === "snap"),
    )
    .map(({ metadata }) => metadata.name);
}

export function isStatic({ metadata: { uid, annotations }, spec: { volumeName } }: ClaimObject): boolean {
  const isProvisioned = volumeName === `pvc-${uid}` || annotations?.["volume.kubernetes.io/storage-provisioner"];
  return volumeName !== undefined && !isProvisioned;
}
