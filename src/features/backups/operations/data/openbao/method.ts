/**
 * Backups of OpenBAO are snapshots of Raft. A restore fills the volume of the first server before that starts, and the
 * others join it. It needs no key and no token, and clients never reach an empty OpenBAO.
 */

import { restoredAnnotation } from "../../../../../model/annotated.ts";
import { messageOf } from "../../../../../model/message.ts";
import { readObject } from "../../../../../operations/clients/kubectl.ts";
import { createMissing, mergeInto, placeOf } from "../../../../../operations/clients/write-objects.ts";
import { isRehearsal } from "../../../../../operations/snapshots/rehearsal.ts";
import { requireWithin } from "../../../../../util/wait.ts";
import { loadObjects } from "../folders.ts";
import { type Hold, hold, readHold, release, stopPods } from "../hold.ts";
import { pointFor } from "../point-for.ts";
import { itemId } from "../record.ts";
import type { BackupItem, BackupMethod, DataContext, RestorePoint } from "../types.ts";
import { backupName, restoreJob, type ServerPod, serverPodOf } from "./jobs.ts";
import { deleteJob, runJob } from "./run-job.ts";
import { backUp, protect } from "./schedule.ts";
import { type Claim, claimsOf, clusterIdOf, firstClaim, firstClaimName, listSnapshots } from "./snapshots.ts";

interface OpenbaoHold extends Hold {
  /** UIDs of the claims whose data the user replaces. @default none */
  replaced?: string[];
  /** Of the new claim. @default as saved with the backup */
  spec?: Claim["spec"];
}

const deleteSeconds = 600;

export const openbaoMethod: BackupMethod = {
  protect,
  unprotect,
  backUp,
  list: listSnapshots,
  holdIfLost,
  holdProvisionally: (item, context) => hold(item, context, { claims: [firstClaimName(item)], isProvisional: true }),
  recover,
  drill,
  rollBack,
};

async function unprotect(item: BackupItem, context: Pick<DataContext, "kubectl">): Promise<void> {
  await deleteJob(item, "first-backup", context);
  await endRestore(item, context);
  for (const type of ["cronjob", "secret", "serviceaccount"]) {
    await context.kubectl("delete", type, backupName(item), "--namespace", item.namespace, "--ignore-not-found");
  }
}

async function holdIfLost(item: BackupItem, context: DataContext): Promise<boolean> {
  if (item.startEmpty) {
    await endRestore(item, context);
    return false;
  }
  const held = await readHold(item, context);
  if (held && !held.isProvisional) return true;
  // A PVC that was created during a hold is empty.
  if ((!held && (await claimsOf(item, context)).length > 0) || !(await hasBackup(item, context))) return false;
  await hold(item, context, { claims: [firstClaimName(item)] });
  return true;
}

async function hasBackup(item: BackupItem, context: DataContext): Promise<boolean> {
  return pointFor(item, await listSnapshots(item, context), context) !== undefined;
}

async function recover(item: BackupItem, context: DataContext): Promise<RestorePoint | undefined> {
  const { kubectl, progress } = context;
  const held = await readHold<OpenbaoHold>(item, context);
  if (!held) return undefined;
  const point = held.point ?? pointFor(item, await listSnapshots(item, context), context);
  if (!point)
    throw new Error(`${itemId(item)} no longer has a backup; add ${item.namespace}/${item.name} to backup.startEmpty`);
  const { server, spec } = await prepare(point, context);
  await deleteReplaced(item, held, context);
  const claim = firstClaim(item, held.spec ?? spec);
  const { storageClassName } = claim.spec;
  // On new hardware, the default class can be another one.
  if (storageClassName && !(await readObject(kubectl, "storageclass", storageClassName)))
    delete claim.spec.storageClassName;
  await createMissing(kubectl, claim);
  progress(`restoring ${itemId(item)} from ${point.time}`);
  await runJob(item, "restore", restoreJob(item, server, point, context, claim.metadata.name), context);
  await mergeInto(kubectl, placeOf(claim), { metadata: { annotations: { [restoredAnnotation]: point.folder } } });
  await release(item, context);
  progress(`${itemId(item)} has its data; without selfSetUp, unseal it with the keys that it had at that time`);
  return point;
}

async function drill(item: BackupItem, point: RestorePoint, context: DataContext): Promise<string> {
  const { server } = await prepare(point, context);
  await runJob(item, "drill", restoreJob(item, server, point, context), context);
  return `sealed data of the OpenBAO cluster ${clusterIdOf(point)}`;
}

async function rollBack(item: BackupItem, point: RestorePoint, context: DataContext): Promise<void> {
  const { progress, warn = progress } = context;
  progress(`checking the snapshot from ${point.time}`);
  await drill(item, point, context);
  if (!(await readHold(item, context))) {
    progress("saving the current data");
    // This must not expire the chosen snapshot. A broken OpenBAO is a reason for a restore.
    await backUp(item, { ...context, keepAtLeast: 2 ** 30 }).catch((error: unknown) =>
      warn(`cannot save the current data of ${itemId(item)}: ${messageOf(error)}`),
    );
  }
  const claims = await claimsOf(item, context);
  await hold<OpenbaoHold>(item, context, {
    point,
    claims: [...new Set([firstClaimName(item), ...claims.map(({ metadata }) => metadata.name)])],
    replaced: claims.flatMap(({ metadata }) => metadata.uid ?? []),
    spec: claims[0]?.spec,
  });
  await recover(item, context);
  if (!isRehearsal()) await protect(item, context);
}

/** Creates the namespace if it is missing, and returns what was saved with a backup. */
async function prepare(
  { folder }: RestorePoint,
  context: DataContext,
): Promise<{ server: ServerPod; spec: Claim["spec"] }> {
  const [namespace, claim, set] = await loadObjects(folder, context);
  if (!namespace || !claim) throw new Error(`the saved objects of ${folder} are not complete`);
  await createMissing(context.kubectl, namespace);
  return { server: serverPodOf(set), spec: (claim as Claim).spec };
}

async function deleteReplaced(
  item: BackupItem,
  { claims, replaced = [] }: OpenbaoHold,
  context: DataContext,
): Promise<void> {
  if (replaced.length === 0) return;
  await deleteJob(item, "restore", context);
  await stopPods(item, context, claims);
  await requireWithin(deleteSeconds, async () => {
    const left = (await claimsOf(item, context)).filter(({ metadata }) => replaced.includes(metadata.uid ?? ""));
    // The StatefulSet creates a claim of the same name at once.
    for (const claim of left.filter(({ metadata }) => !("deletionTimestamp" in metadata))) {
      await context.kubectl("delete", ...placeOf(claim), "--ignore-not-found", "--wait=false");
    }
    return left.map(({ metadata }) => `PVC ${item.namespace}/${metadata.name} is not deleted`);
  });
}

async function endRestore(item: BackupItem, context: Pick<DataContext, "kubectl">): Promise<void> {
  await deleteJob(item, "restore", context);
  await release(item, context);
}
