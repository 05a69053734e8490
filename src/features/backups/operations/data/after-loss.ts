/** Reads and deletes objects for `recover`, in a cluster that runs again after it has lost nodes. */

import type { KubeconfigText } from "../../../../model/kubeconfig.ts";
import { LiveCluster } from "../../../../operations/clients/live-cluster.ts";
import { isStatic } from "../../../../operations/observed/storage/snapshot-classes.ts";
import { readCoverage } from "./coverage.ts";
import { hold, readHold } from "./hold.ts";
import { isKept, isRestored, presentItems } from "./presence.ts";
import { itemId } from "./record.ts";
import type { BackupItem, RestorePoint } from "./types.ts";
import { readClaim } from "./volsync/claims.ts";

export interface ItemObservation {
  /** `kept`: its volume had files, so it was not filled. `unrestored`: it exists, and has not got a backup. */
  state: "restored" | "kept" | "unrestored" | "absent";
  /** Its entry in `presentItems`. @default it cannot be backed up yet */
  identity?: string;
  /** Whether its restore has not finished. @default false */
  isHeld?: boolean;
}

/** An item whose volumes were only on disks that are gone. */
export interface ErasedItem {
  item: BackupItem;
  /** Of the object that had these volumes. */
  identity: string;
  /** The backup that it gets. */
  point: RestorePoint;
}

/** Returns what the cluster shows of each item, in their order. */
export async function observationsOf(
  items: readonly BackupItem[],
  kubeconfig: KubeconfigText,
): Promise<ItemObservation[]> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  // Without VolSync, or before it is bound, a PVC does not count as present.
  const [present, coverage] = await Promise.all([presentItems(items, kubectl), readCoverage(kubectl)]);
  const existing = [...Object.keys(present), ...coverage.map(itemId)];
  const stateOf = async (item: BackupItem): Promise<ItemObservation["state"]> => {
    if (await isRestored(item, kubectl)) return "restored";
    if (await isKept(item, kubectl)) return "kept";
    return existing.includes(itemId(item)) ? "unrestored" : "absent";
  };
  const observeItem = async (item: BackupItem): Promise<ItemObservation> => ({
    state: await stateOf(item),
    identity: present[itemId(item)],
    isHeld: (await readHold(item, { kubectl })) !== undefined,
  });
  return Promise.all(items.map(observeItem));
}

/** Compares two identities. A new size does not make another object. */
export function isSameObject(one: string | undefined, other: string | undefined): boolean {
  return one !== undefined && one.split(" ")[0] === other?.split(" ")[0];
}

/** Returns whether a restore would only replace what is lost. Another object with that name can have new data. */
export function isStillLost(observation: ItemObservation, lost: string): boolean {
  if (observation.isHeld || isSameObject(observation.identity, lost)) return true;
  return observation.identity === undefined && observation.state !== "restored" && observation.state !== "kept";
}

/**
 * Holds erased volumes for their backups and deletes their PVCs, and deletes lost nodes. A PVC stays until its pods have
 * stopped, which those on a lost node only do when that node is back or deleted.
 */
export async function discardLost(
  erased: readonly ErasedItem[],
  nodes: readonly string[],
  kubeconfig: KubeconfigText,
): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  for (const { item, point, identity } of erased.filter(({ item }) => item.kind === "volume")) {
    const claim = await readClaim(item, kubectl);
    if (!claim || !isSameObject(claim.metadata.uid, identity) || claim.metadata.deletionTimestamp) continue;
    // Its PersistentVolume would not accept another PVC, so it gets its files in place.
    if (isStatic(claim)) continue;
    await hold(item, { kubectl }, { point });
    await kubectl("delete", "persistentvolumeclaims", item.name, "--namespace", item.namespace, "--wait=false");
  }
  for (const name of nodes) await kubectl("delete", "node", name, "--ignore-not-found");
}
