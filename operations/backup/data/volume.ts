/** Backs up the files of a PVC with VolSync and Restic. */
import { cli, orrery } from "../../../config/command-name.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import { messageOf } from "../../../facts/message.ts";
import type { ClaimObject } from "../../clients/objects.ts";
import { listPoints, restoredAnnotation, warnIfUnrelated } from "./folders.ts";
import { type Hold, hold, mustStop, passLabels, podsWith, readHold, release, stopPods } from "./hold.ts";
import { createMissing, mergeInto, placeOf } from "./objects.ts";
import { pointFor } from "./point-for.ts";
import { itemId } from "./record.ts";
import type { BackupItem, BackupMethod, DataContext, RestorePoint } from "./types.ts";
import { type ClaimManifest, classBeside, discardClaim, originOf, readClaim } from "./volsync/claims.ts";
import { fill, requirePoint } from "./volsync/fill.ts";
import { Mover } from "./volsync/mover.ts";
import { snapshotsIn } from "./volsync/repository.ts";
import { backUpNow, loadSaved, type Saved, schedule } from "./volsync/schedule.ts";

interface Restore extends Hold {
  /** UID of the PVC whose files the restore replaces. @default the PVC is new */
  replaces?: string;
}

export const volumeMethod: BackupMethod = { protect, unprotect, backUp, list, holdIfLost, recover, drill, rollBack };

async function protect(item: BackupItem, context: DataContext): Promise<boolean> {
  const claim = await completeClaim(item, context);
  if (!claim) return false;
  await warnIfUnrelated(item, await schedule(item, claim, context), await list(item, context), context);
  return true;
}

async function unprotect(item: BackupItem, context: DataContext): Promise<void> {
  await new Mover(item, "backup", context.kubectl).remove();
  await abandonRestore(item, context);
}

async function backUp(item: BackupItem, context: DataContext): Promise<void> {
  const claim = await completeClaim(item, context);
  if (!claim) throw new Error(`cannot back up ${itemId(item)}: the PVC does not exist or is not bound`);
  if (!(await new Mover(item, "backup", context.kubectl).read())) await schedule(item, claim, context);
  await backUpNow(item, claim, context);
}

function list(item: BackupItem, context: DataContext): Promise<RestorePoint[]> {
  return listPoints(item, context, (folder) => snapshotsIn(folder, context));
}

async function holdIfLost(item: BackupItem, context: DataContext): Promise<boolean> {
  const isHeld = (await readHold(item, context)) !== undefined;
  if (item.startEmpty) {
    if (isHeld) await abandonRestore(item, context);
    return false;
  }
  if (isHeld) return true;
  const claim = await readClaim(item, context.kubectl);
  // Git can create the PVC first. Without a volume, it has no files that a restore would replace.
  const isWaiting = claim && !claim.spec.volumeName && originOf(claim) === undefined;
  if ((claim && !isWaiting) || !pointFor(item, await list(item, context), context)) return false;
  await hold(item, context);
  // An application that has started in the meantime can have written files.
  if (
    (await podsWith(item.namespace, [item.name], context.kubectl)).every(({ status }) => status?.phase === "Pending")
  ) {
    await stopPods(item, context);
    return true;
  }
  await release(item, context);
  return false;
}

async function recover(item: BackupItem, context: DataContext): Promise<RestorePoint | undefined> {
  const held = await readHold(item, context);
  if (!held) return undefined;
  const point = held.point ?? pointFor(item, await list(item, context), context);
  if (!point) throw new Error(`the backups of ${itemId(item)} no longer exist`);
  const saved = await loadSaved(point.folder, context);
  const origin = held.point ? undefined : originOf((await readClaim(item, context.kubectl)) ?? saved.claim);
  if (origin === undefined) {
    await replaceFiles(item, point, saved, context);
    return point;
  }
  await release(item, context);
  (context.warn ?? context.progress)(
    `${itemId(item)} was not restored, because it gets its files from ${origin}; ` +
      `to replace them, run \`${restoreCommand(item, "latest", context)}\``,
  );
  return undefined;
}

async function drill(item: BackupItem, point: RestorePoint, context: DataContext): Promise<string> {
  const { kubectl } = context;
  const saved = await loadSaved(point.folder, context);
  const original = (await readClaim(item, kubectl)) ?? saved.claim;
  const mover = new Mover(item, "drill", kubectl);
  const metadata = { ...mover.metadata, labels: { ...mover.metadata.labels, ...passLabels } };
  const { resources } = original.spec;
  const spec = { accessModes: ["ReadWriteOnce"], resources, storageClassName: classBeside(original) };
  try {
    const target = await claimFrom({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec }, context);
    await fill({ item, point, saved, target, mover }, context);
  } finally {
    await discardClaim(metadata, kubectl);
  }
  return `all files of Restic's snapshot ${point.id}`;
}

async function rollBack(item: BackupItem, point: RestorePoint, context: DataContext): Promise<void> {
  const { kubectl } = context;
  const saved = await loadSaved(point.folder, context);
  await requireRestartable(item, context);
  const isChecked = (await readHold(item, context))?.point?.id === point.id;
  const live = await readClaim(item, kubectl);
  if (!isChecked && live) await drill(item, point, context);
  const source = new Mover(item, "backup", kubectl);
  // A killed mover would leave its lock in the repository. The backup of a damaged volume can fail.
  if (await source.isRunning()) await source.finish(`the backup of ${itemId(item)}`, context).catch(() => {});
  await requirePoint(item, point, context);
  if (!isChecked) await hold<Restore>(item, context, { point, replaces: live?.metadata.uid });
  await replaceFiles(item, point, saved, context).catch((error: unknown) => {
    const command = restoreCommand(item, point.id, context);
    throw new Error(
      `${messageOf(error)}; no pod can use the volume until \`${command}\` has finished` +
        (live ? "; to restore into a new volume, delete the PVC before that" : ""),
    );
  });
}

/** Fills the PVC of a held item, and releases it. The PVC stays the same object, so its owner has nothing to correct. */
async function replaceFiles(item: BackupItem, point: RestorePoint, saved: Saved, context: DataContext): Promise<void> {
  const { kubectl } = context;
  await new Mover(item, "backup", kubectl).remove();
  await stopPods(item, context);
  await createMissing(kubectl, saved.namespace);
  // After an interruption, `up` must not take a new PVC for that of another tool.
  const annotations = { ...saved.claim.metadata.annotations, [restoredAnnotation]: point.folder };
  const target = await claimFrom({ ...saved.claim, metadata: { ...saved.claim.metadata, annotations } }, context);
  const hasOldFiles = target.metadata.uid === (await readHold<Restore>(item, context))?.replaces;
  await fill({ item, point, saved, target, hasOldFiles, mover: new Mover(item, "restore", kubectl) }, context);
  await mergeInto(kubectl, placeOf(target), { metadata: { annotations: { [restoredAnnotation]: point.folder } } });
  await release(item, context);
}

/** Returns the live PVC for a manifest. It creates the PVC if that does not exist or is being deleted. */
async function claimFrom(manifest: ClaimManifest, { kubectl }: DataContext): Promise<ClaimObject> {
  if ((await readClaim(manifest.metadata, kubectl))?.metadata.deletionTimestamp) {
    await kubectl("wait", ...placeOf(manifest), "--for=delete", "--timeout=300s");
  }
  await createMissing(kubectl, manifest);
  return JSON.parse(await kubectl("get", ...placeOf(manifest), "--output", "json"));
}

/** Returns the PVC if it has a volume. @throws Error if it can have half of a backup */
async function completeClaim(item: BackupItem, context: DataContext): Promise<ClaimObject | undefined> {
  const claim = await readClaim(item, context.kubectl);
  if (claim?.status?.phase !== "Bound") return undefined;
  const held = await readHold(item, context);
  if (!held) return claim;
  const command = restoreCommand(item, held.point?.id ?? "latest", context);
  throw new Error(`the restore of ${itemId(item)} has not finished; run \`${command}\``);
}

async function abandonRestore(item: BackupItem, context: DataContext): Promise<void> {
  await new Mover(item, "restore", context.kubectl).remove();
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

function restoreCommand({ namespace, name }: BackupItem, at: string, { cluster }: DataContext): string {
  return orrery(`restore ${hintedStack(cluster)} --volume ${namespace}/${name} --at ${at}`);
}
