/** Backs up the files of a PVC with VolSync and Restic. */
import { cli } from "../../../../config/command-name.ts";
import { hintedStack } from "../../../../config/hint-context.ts";
import { messageOf } from "../../../../model/message.ts";
import { bestEffort } from "../../../../model/observation.ts";
import type { ClaimObject } from "../../../../operations/clients/objects.ts";
import { createMissing, placeOf } from "../../../../operations/clients/write-objects.ts";
import { classBeside, isStatic } from "../../../../operations/observed/storage/snapshot-classes.ts";
import { returnSecrets } from "./chart-secrets.ts";
import { keepGoodBackups, requireChosen } from "./doubt.ts";
import { erasedAnnotation, isErased } from "./erased-marks.ts";
import { folderOf, foldersOf, listPoints, warnIfUnrelated } from "./folders.ts";
import {
  admitSuccessor,
  type Hold,
  hold,
  isHeldForRestore,
  mustStop,
  passLabels,
  podsWith,
  readHold,
  release,
  stopPods,
} from "./hold.ts";
import { pointFor } from "./point-for.ts";
import { itemId } from "./record.ts";
import type { BackupItem, BackupMethod, DataContext, RestorePoint, RollBackContext } from "./types.ts";
import {
  type ClaimManifest,
  claimFrom,
  discardClaim,
  originOf,
  readClaim,
  resultOf,
  unbound,
} from "./volsync/claims.ts";
import { recordDecision } from "./volsync/emptied.ts";
import { fill, requirePoint } from "./volsync/fill.ts";
import { endInspection } from "./volsync/inspect-volume.ts";
import { Mover } from "./volsync/mover.ts";
import { snapshotsIn } from "./volsync/repository.ts";
import { type Restore, restoreCommand, VolumeRestore } from "./volsync/restore.ts";
import { backUpNow, loadSaved, schedule } from "./volsync/schedule.ts";
import { withCurrentClass } from "./volsync/storage-class.ts";

export const volumeMethod: BackupMethod = {
  protect,
  unprotect,
  backUp,
  list,
  holdIfLost,
  holdProvisionally: (item, context) => holdUnlessInUse(item, context, { isProvisional: true }),
  recover,
  drill,
  rollBack,
};

async function protect(item: BackupItem, context: DataContext): Promise<boolean> {
  const claim = await completeClaim(item, context);
  // A backup of its empty volume would become the latest one.
  if (!claim || isErased(claim)) return false;
  if (item.startEmpty) await acceptFiles(item, claim, context);
  await warnIfUnrelated(item, await schedule(item, claim, context), await list(item, context), context);
  return true;
}

async function unprotect(item: BackupItem, context: DataContext): Promise<void> {
  await new Mover(item, "backup", context.kubectl).remove();
  await abandonRestore(item, context);
}

async function backUp(item: BackupItem, context: DataContext): Promise<"empty" | undefined> {
  const claim = await completeClaim(item, context);
  if (!claim) throw new Error(`cannot back up ${itemId(item)}: the PVC does not exist or is not bound`);
  if (!(await new Mover(item, "backup", context.kubectl).read())) await schedule(item, claim, context);
  const result = await backUpNow(item, claim, context);
  if (item.startEmpty) await acceptFiles(item, claim, context);
  await keepGoodBackups([item], {
    stack: hintedStack(context.cluster),
    pointsOf: () => list(item, context),
    reach: async () => context,
    warn: context.warn ?? context.progress,
  });
  return result;
}

async function newestOf(item: BackupItem, claim: ClaimObject, context: DataContext): Promise<RestorePoint | undefined> {
  return (await snapshotsIn(item, folderOf(item, claim, context), context)).at(-1);
}

async function acceptFiles(item: BackupItem, claim: ClaimObject, context: DataContext): Promise<void> {
  const newest = await newestOf(item, claim, context);
  if (newest?.doubt === "open") await recordDecision(newest, "accepted", context.access);
}

/** Ends a doubt, and keeps the restored files from raising one. A new PVC has a new folder, and needs no record. */
async function noteRestore(item: BackupItem, point: RestorePoint, context: DataContext): Promise<void> {
  const claim = await readClaim(item, context.kubectl);
  const newest = claim && (await newestOf(item, claim, context));
  if (!newest) return;
  if (point.doubt === "open") await recordDecision(point, "accepted", context.access);
  await recordDecision(newest, `replaced-by-${point.id}`, context.access);
}

function list(item: BackupItem, context: DataContext): Promise<RestorePoint[]> {
  return listPoints(item, context, async (folder) =>
    (await snapshotsIn(item, folder, context)).map(({ startTime: _, ...point }) => point),
  );
}

async function holdIfLost(item: BackupItem, context: DataContext): Promise<boolean> {
  const isHeld = await isHeldForRestore(item, context);
  if (isHeld && !item.startEmpty) return true;
  if (isHeld) await abandonRestore(item, context);
  const points = !item.startEmpty && (await isLost(item, context)) ? await list(item, context) : [];
  const point = pointFor(item, points, context);
  if ((point || incompleteFor(item, points, context)) && (await holdUnlessInUse(item, context))) {
    // The restore tries again, and reports a failure.
    if (point) await bestEffort(returnSecretsEarly(point, context));
    return true;
  }
  await release(item, context);
  await admitSuccessor(item, context);
  return false;
}

/** Returns whether the volume is held. An application that has started in the meantime can have written files. */
async function holdUnlessInUse(item: BackupItem, context: DataContext, note?: Hold): Promise<boolean> {
  await hold(item, context, note);
  const isUsed = await isInUse(item, context);
  await (isUsed ? release(item, context) : stopPods(item, context));
  return !isUsed;
}

/** Git can create the PVC first. It then counts as lost until it has backups, a restore or a running pod. */
async function isLost(item: BackupItem, context: DataContext): Promise<boolean> {
  const claim = await readClaim(item, context.kubectl);
  if (!claim || claim.metadata.deletionTimestamp) return true;
  if (resultOf(claim) || originOf(claim) !== undefined) return false;
  if (!claim.spec.volumeName) return true;
  if ((await new Mover(item, "backup", context.kubectl).read()) || (await isInUse(item, context))) return false;
  return !(await foldersOf(item, context)).includes(folderOf(item, claim, context));
}

async function isInUse({ namespace, name }: BackupItem, { kubectl }: DataContext): Promise<boolean> {
  return (await podsWith(namespace, [name], kubectl)).some(({ status }) => status?.phase !== "Pending");
}

/** Holds come before Argo CD and Flux, so no chart has generated its Secrets yet. */
async function returnSecretsEarly({ folder }: RestorePoint, context: DataContext): Promise<void> {
  const { namespace, secrets } = await loadSaved(folder, context);
  if (secrets.length > 0) await createMissing(context.kubectl, namespace);
  await returnSecrets(secrets, context.kubectl);
}

async function recover(item: BackupItem, context: DataContext): Promise<RestorePoint | undefined> {
  const held = await readHold<Restore>(item, context);
  if (!held) return undefined;
  const point = held.point ?? (await lostPoint(item, context));
  requireChosen(hintedStack(context.cluster), item, point);
  const result = await new VolumeRestore(item, point, await loadSaved(point.folder, context), held, context).run();
  if (result !== "restored") return undefined;
  await noteRestore(item, point, context);
  return point;
}

async function lostPoint(item: BackupItem, context: DataContext): Promise<RestorePoint> {
  const points = await list(item, context);
  const [point, incomplete] = [pointFor(item, points, context), incompleteFor(item, points, context)];
  const other =
    incomplete && `to restore the one from ${incomplete.time}, run \`${restoreCommand(item, incomplete.id, context)}\``;
  if (!point)
    throw new Error(
      other ? `all backups of ${itemId(item)} lack files; ${other}` : `the backups of ${itemId(item)} no longer exist`,
    );
  if (other)
    (context.warn ?? context.progress)(`the backups of ${itemId(item)} after ${point.time} lack files; ${other}`);
  return point;
}

/** Returns the backup that a lost volume would get if it had all files. */
function incompleteFor(item: BackupItem, points: RestorePoint[], context: DataContext): RestorePoint | undefined {
  const point = pointFor(
    item,
    points.map(({ isIncomplete: _, ...rest }) => rest),
    context,
  );
  return points.find(({ id, isIncomplete }) => isIncomplete && id === point?.id);
}

async function drill(item: BackupItem, point: RestorePoint, context: DataContext): Promise<string> {
  const { kubectl } = context;
  const saved = await loadSaved(point.folder, context);
  const original = (await readClaim(item, kubectl)) ?? (await withCurrentClass(saved.claim, context));
  const mover = new Mover(item, "drill", kubectl);
  const metadata = { ...mover.metadata, labels: { ...mover.metadata.labels, ...passLabels } };
  const { resources } = original.spec;
  const spec = { accessModes: ["ReadWriteOnce"], resources, storageClassName: classBeside(original) };
  try {
    const target = await claimFrom({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec }, kubectl);
    await fill({ item, point, saved, target, mover, isCurrent: async () => true }, context);
  } finally {
    await discardClaim(metadata, kubectl);
  }
  return `all files of Restic's snapshot ${point.id}`;
}

async function rollBack(item: BackupItem, point: RestorePoint, context: RollBackContext): Promise<void> {
  const { kubectl } = context;
  const saved = await loadSaved(point.folder, context);
  await requireRestartable(item, context);
  const held = await readHold<Restore>(item, context);
  const isChecked = held?.point?.id === point.id;
  const live = await readClaim(item, kubectl);
  const successor = live && (await successorIfLost(live, context));
  if (!isChecked && live) await drill(item, point, context);
  const source = new Mover(item, "backup", kubectl);
  // A killed mover would leave its lock in the repository. The backup of a damaged volume can fail.
  if (await source.isRunning()) await bestEffort(source.finish(`the backup of ${itemId(item)}`, context));
  await requirePoint(item, point, context);
  const continues = isChecked && held && !held.point?.rival && !successor;
  const note: Restore = continues ? held : { point, replaces: live?.metadata.uid, successor };
  if (!continues) await hold(item, context, note);
  await endInspection(item, context);
  await new VolumeRestore(item, point, saved, note, context).run().catch((error: unknown) => {
    const command = restoreCommand(item, point.id, context);
    throw new Error(
      `${messageOf(error)}; no pod can use the volume until \`${command}\` has finished` +
        (live && !note.successor ? "; to restore into a new volume, delete the PVC before that" : ""),
      { cause: error },
    );
  });
  await noteRestore(item, point, context);
}

/** No pod can mount a lost volume, so its PVC is replaced. @throws Error if a new PVC would not get a new volume */
async function successorIfLost(claim: ClaimObject, { isLost }: RollBackContext): Promise<ClaimManifest | undefined> {
  if (!(await isLost(claim))) return undefined;
  if (!isStatic(claim)) return unbound(claim);
  const marked = isErased(claim)
    ? `; if it is an LVM or ZFS volume, create that again, and remove the PVC's annotation ${erasedAnnotation}`
    : "";
  throw new Error(
    `the folder of PersistentVolume ${claim.spec.volumeName} is gone, and no storage class creates it; ` +
      "create that folder, or another PersistentVolume and PVC, and run the command again" +
      marked,
  );
}

/** Returns the PVC if it has a volume. @throws Error if it can have half of a backup */
async function completeClaim(item: BackupItem, context: DataContext): Promise<ClaimObject | undefined> {
  const claim = await readClaim(item, context.kubectl);
  if (claim?.status?.phase !== "Bound") return undefined;
  const held = await readHold(item, context);
  if (!held) return claim;
  if (held.isProvisional)
    throw new Error(`\`up\` has not checked whether ${itemId(item)} needs a restore; run it again`);
  const command = restoreCommand(item, held.point && !held.point.rival ? held.point.id : "latest", context);
  throw new Error(`the restore of ${itemId(item)} has not finished; run \`${command}\``);
}

async function abandonRestore(item: BackupItem, context: DataContext): Promise<void> {
  await new Mover(item, "restore", context.kubectl).remove();
  await endInspection(item, context);
  await admitSuccessor(item, context);
  await release(item, context);
}

async function requireRestartable(item: BackupItem, { kubectl }: DataContext): Promise<void> {
  const pods = (await podsWith(item.namespace, [item.name], kubectl)).filter(mustStop);
  const single = pods.find(({ metadata }) => !("ownerReferences" in metadata));
  if (!single) return;
  throw new Error(
    `pod ${single.metadata.name} uses ${itemId(item)}, and has no controller that would start it again; ` +
      `delete it first: \`${cli("kubectl")} delete ${placeOf(single).join(" ")}\``,
  );
}
