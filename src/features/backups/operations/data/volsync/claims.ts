/** The PVCs of backups: how they are saved, copied and deleted. */

import { restoredAnnotation } from "../../../../../model/annotated.ts";
import type { KubernetesObject } from "../../../../../model/facts.ts";
import { type Kubectl, listType, readObject } from "../../../../../operations/clients/kubectl.ts";
import type { ClaimObject } from "../../../../../operations/clients/objects.ts";
import { createMissing, mergeInto, placeOf } from "../../../../../operations/clients/write-objects.ts";
import {
  classBeside,
  isStatic,
  type StorageClass,
  snapshotClassType,
  usableSnapshotClasses,
} from "../../../../../operations/observed/storage/snapshot-classes.ts";
import { requireWithin } from "../../../../../util/wait.ts";
import { checkedAnnotation, erasedAnnotation } from "../erased-marks.ts";
import { manifestOf } from "../folders.ts";

const selectedNode = "volume.kubernetes.io/selected-node";
const savedNode = "orrery/node";

const deleteSeconds = 300;

/** Result of a restore for a PVC. */
export type Result = "restored" | "kept";

/** Its value has the PVC's UID, because tools and people copy annotations to other objects. */
const resultAnnotation = "orrery/restore-result";

export function readClaim(
  { name, namespace = "" }: KubernetesObject["metadata"],
  kubectl: Kubectl,
): Promise<ClaimObject | undefined> {
  return readObject<ClaimObject>(kubectl, "persistentvolumeclaims", name, "--namespace", namespace);
}

/** Returns the live PVC for a manifest. It creates the PVC if that does not exist or is being deleted. */
export async function claimFrom(manifest: ClaimManifest, kubectl: Kubectl): Promise<ClaimObject> {
  if ((await readClaim(manifest.metadata, kubectl))?.metadata.deletionTimestamp) {
    // `kubectl wait` would also wait for a new PVC with that name.
    await requireWithin(deleteSeconds, async () => {
      const { metadata } = (await readClaim(manifest.metadata, kubectl)) ?? {};
      return metadata?.deletionTimestamp ? [`PVC ${metadata.namespace}/${metadata.name} is still being deleted`] : [];
    });
  }
  await createMissing(kubectl, manifest);
  return JSON.parse(await kubectl("get", ...placeOf(manifest), "--output", "json"));
}

/** @param folder of the backup */
export function markResult(claim: ClaimObject, result: Result, folder: string, kubectl: Kubectl): Promise<void> {
  const source = result === "restored" && {
    [restoredAnnotation]: folder,
    [checkedAnnotation]: new Date().toISOString(),
    ...(claim.metadata.annotations?.[erasedAnnotation] && { [erasedAnnotation]: null }),
  };
  const annotations = { [resultAnnotation]: `${result} ${claim.metadata.uid}`, ...source };
  return mergeInto(kubectl, placeOf(claim), { metadata: { annotations } });
}

export function resultOf({ metadata: { uid, annotations } }: ClaimObject): Result | undefined {
  const results: Result[] = annotations?.[restoredAnnotation] ? ["restored", "kept"] : ["kept"];
  return results.find((result) => annotations?.[resultAnnotation] === `${result} ${uid}`);
}

/** Returns the node for which the scheduler has had the volume created. */
export function nodeOf({ metadata: { annotations } }: ClaimManifest): string | undefined {
  return annotations?.[selectedNode] ?? annotations?.[savedNode];
}

/** A PVC that does not exist yet. */
export type ClaimManifest = KubernetesObject & Pick<ClaimObject, "spec">;

/** Returns a PVC that gets a new volume. The original of a clone does not exist in a rebuilt cluster. */
export function unbound(claim: ClaimObject): ClaimManifest {
  const { metadata, ...manifest } = manifestOf(claim);
  const { volumeName, dataSource: _, dataSourceRef, ...spec } = claim.spec;
  const own = Object.entries(metadata.annotations ?? {}).filter(
    ([key]) => key !== resultAnnotation && !/^(pv|volume|volume\.beta)\.kubernetes\.io\//.test(key),
  );
  const node = nodeOf(claim);
  const isPopulated = dataSourceRef && !["VolumeSnapshot", "PersistentVolumeClaim"].includes(dataSourceRef.kind);
  return {
    ...manifest,
    metadata: { ...metadata, annotations: { ...Object.fromEntries(own), ...(node && { [savedNode]: node }) } },
    spec: { ...spec, ...(isStatic(claim) && { volumeName }), ...(isPopulated && { dataSourceRef }) },
  };
}

/** Returns from where a new PVC gets its files; undefined if it starts empty. */
export function originOf(claim: ClaimObject): string | undefined {
  const { volumeName, dataSourceRef } = claim.spec;
  if (isStatic(claim)) return `PersistentVolume ${volumeName}`;
  return dataSourceRef && `${dataSourceRef.kind} ${dataSourceRef.name}`;
}

/** Returns the class for a temporary snapshot; undefined if the mover must read the volume itself. */
export async function snapshotClassFor(claim: ClaimObject, kubectl: Kubectl): Promise<string | undefined> {
  const name = classBeside(claim);
  const storage = name && (await readObject<StorageClass>(kubectl, "storageclasses", name));
  return storage ? usableSnapshotClasses(storage, await listType(kubectl, snapshotClassType))[0] : undefined;
}

/** Deletes a cache or a copy with its volume, also in a class with `Retain`. */
export async function discardClaim(metadata: KubernetesObject["metadata"], kubectl: Kubectl): Promise<void> {
  const claim = await readClaim(metadata, kubectl);
  if (!claim) return;
  if (claim.spec.volumeName && !isStatic(claim)) {
    const spec = { persistentVolumeReclaimPolicy: "Delete" };
    await mergeInto(kubectl, ["persistentvolumes", claim.spec.volumeName], { spec });
  }
  await kubectl("delete", ...placeOf(claim), "--ignore-not-found", "--wait=false");
}
