/** Decides which items `up` holds for a restore, so that none starts empty unnoticed. */
import { isDeepStrictEqual } from "node:util";
import { observe } from "../../../../model/observation.ts";
import { BucketError } from "../../../../operations/snapshots/bucket.ts";
import { latestWithRival } from "./doubt.ts";
import { loadObjects } from "./folders.ts";
import { methodOf } from "./methods.ts";
import { itemId } from "./record.ts";
import type { StepRecord } from "./step-record.ts";
import type { BackupItem, DataContext } from "./types.ts";

/** @throws Error if an entry of `startEmpty` was meant for the cluster before its rebuild */
export function requireCurrentStartEmpty(next: StepRecord, last: StepRecord): void {
  if (next.clusterUid === last.clusterUid) return;
  const left = next.items.filter((item) => item.startEmpty && isIn(last, item));
  if (left.length === 0) return;
  throw new Error(
    `${left.map(itemId).join(", ")} would start empty, because backup.startEmpty has entries from before the cluster ` +
      "was rebuilt; remove those entries, and run the command again",
  );
}

/**
 * Keeps a lost item from starting empty, but only if this run also has the step that restores it.
 * @param hasGitDelivery whether charts from Git can start before that step. @default false
 */
export async function holdIfDue(
  item: BackupItem,
  next: StepRecord,
  last: StepRecord,
  context: DataContext,
  hasGitDelivery = false,
): Promise<void> {
  if (!isDue(item, next, last)) return;
  const { warn = context.progress, access } = context;
  try {
    if (await holdIfLost(item, last, context)) return;
  } catch (error) {
    if (!(error instanceof BucketError) || mayBeRebuilt(next, last, hasGitDelivery)) throw error;
    // The step for the restore reads the bucket again, and reports a failure.
    await methodOf(item).holdProvisionally(item, context);
    return;
  }
  if (item.startEmpty && item.kind !== "secret")
    warn(`when ${itemId(item)} has a new backup, remove it from backup.startEmpty`);
  if (item.startEmpty || !isIn(last, item)) return;
  // The bucket must not block an item that exists.
  const points = await observe(() => methodOf(item).list(item, context));
  if (points.isKnown && points.value.length === 0)
    warn(`${itemId(item)} is not restored: s3://${access.bucket} at ${access.endpoint} has no backup of it`);
}

/** Returns whether an item is held. An optional one only needs the bucket if an earlier run can have saved it. */
export async function holdIfLost(item: BackupItem, last: StepRecord, context: DataContext): Promise<boolean> {
  try {
    return await methodOf(item).holdIfLost(item, context);
  } catch (error) {
    if (item.isOptional && error instanceof BucketError && !last.items.map(itemId).includes(itemId(item))) return false;
    throw error;
  }
}

/**
 * Returns whether the cluster may have been rebuilt. An unreadable bucket must then fail the run, because the Secrets
 * of charts must be restored before Argo CD or Flux starts. A missing record of the last run does not rule that out:
 * `destroy` and the removal of a downstream cluster delete the record, but keep the backups.
 */
function mayBeRebuilt(next: StepRecord, last: StepRecord, hasGitDelivery: boolean): boolean {
  return (
    next.clusterUid !== last.clusterUid &&
    (last.clusterUid !== undefined || next.downstream !== undefined || hasGitDelivery)
  );
}

/**
 * Returns the items that may need a restore, and whose backups cannot be read now or are in doubt. It does not query the
 * cluster.
 */
export async function unreadableItems(next: StepRecord, last: StepRecord, context: DataContext): Promise<BackupItem[]> {
  const due = next.items.filter((item) => !item.startEmpty && !item.isOptional && isDue(item, next, last));
  const found = due.map(async (item) => {
    try {
      const latest = latestWithRival(await methodOf(item).list(item, context));
      if (latest) await loadObjects(latest.folder, context);
      return latest?.rival ? [item] : [];
    } catch (error) {
      return error instanceof BucketError ? [item] : [];
    }
  });
  return (await Promise.all(found)).flat();
}

function isDue(item: BackupItem, next: StepRecord, last: StepRecord): boolean {
  return next.clusterUid !== last.clusterUid || !isIn(last, item);
}

function isIn({ items }: StepRecord, item: BackupItem): boolean {
  return items.some((other) => isDeepStrictEqual(item, other));
}
