/** Backups of a CloudNativePG database, whichever tool deploys it. */
import { orrery } from "../../../../config/command-name.ts";
import { hintedStack } from "../../../../config/hint-context.ts";
import { restoredAnnotation } from "../../../../model/annotated.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { messageOf } from "../../../../model/message.ts";
import { createMissing, mergeInto, placeOf } from "../../../../operations/clients/write-objects.ts";
import { isRehearsal } from "../../../../operations/snapshots/rehearsal.ts";
import { chartSecretsIn, prepareChartOf } from "./chart-secrets.ts";
import { folderOf, foldersOf, listPoints, loadObjects, saveObjects, warnIfUnrelated } from "./folders.ts";
import { type Hold, hold, isHeldForRestore, readHold, release } from "./hold.ts";
import { pointFor } from "./point-for.ts";
import { flushWal } from "./postgres/archive-check.ts";
import { archiverOf } from "./postgres/archiver.ts";
import { endOfWal, pointsIn } from "./postgres/barman.ts";
import { type Database, hasOwnArchive, partsOf, readDatabase } from "./postgres/cluster.ts";
import { testBackup } from "./postgres/copy.ts";
import { generationsOf } from "./postgres/generations.ts";
import {
  deleteDatabase,
  handOver,
  isRecovering,
  recoveryOf,
  startRecovery,
  waitForRecovery,
} from "./postgres/recovery.ts";
import { generatedSecrets, objectsOf } from "./postgres/saved-objects.ts";
import { schedule, takeBackup, unschedule } from "./postgres/schedule.ts";
import { isDownstreamOwner, itemId } from "./record.ts";
import type { BackupItem, BackupMethod, DataContext, RestorePoint } from "./types.ts";

interface Restore extends Hold {
  /** Folder whose saved objects create the database. */
  objects?: string;
  /** UID of the database that the restore deletes. @default none */
  replaces?: string;
  /** End of the replay. @default `point` */
  target?: RestorePoint;
}

export const databaseMethod: BackupMethod = {
  protect,
  list,
  holdIfLost,
  holdProvisionally: (item, context) => hold(item, context, { isProvisional: true }),
  recover,
  rollBack,

  async unprotect(item, context) {
    await unschedule(item, context.kubectl);
    await release(item, context);
  },

  async backUp(item, context) {
    const live = await readDatabase(item, context.kubectl);
    const problem = live ? whyUnprotected(live) : "it does not exist";
    if (!live || problem) throw new Error(`cannot back up ${itemId(item)}: ${problem}`);
    await takeBackup(item, live, folderOf(item, live, context), context);
  },

  async drill(item, point, context) {
    const objects = await loadObjects(await objectsFor(item, point, context), context);
    return testBackup(item, objects.at(-1) as Database, point, context);
  },
};

/** @param mayFail false if a database without backups is better than a failed step */
async function protect(item: BackupItem, context: DataContext, { mayFail = true } = {}): Promise<boolean> {
  const live = await readDatabase(item, context.kubectl);
  if (!live) return false;
  const warn = (text: string): void => {
    const hint = `when that has changed, run \`${orrery(`backup ${hintedStack(context.cluster)}`)}\``;
    (context.warn ?? context.progress)(`${itemId(item)} ${text}; ${hint}`);
  };
  const reason = whyUnprotected(live);
  if (reason) {
    warn(`gets no backups from the setting backup: ${reason}`);
    return true;
  }
  // This fails if the bucket does, before the database changes.
  const folder = await saveObjects(item, live, await objectsOf(live, context.kubectl), context);
  const problem = await schedule(item, live, folder, context);
  if (problem?.isNew && mayFail) throw new Error(`it ${problem.text}`);
  if (problem) warn(problem.text);
  await warnIfUnrelated(item, folder, await ownPoints(item, context), context);
  return true;
}

function whyUnprotected(live: Database): string | undefined {
  if (isRecovering(live)) return "its restore has not finished";
  if (hasOwnArchive(live)) return "its manifest sets another archive for its WAL";
  return live.metadata.annotations?.["cnpg.io/hibernation"] === "on" ? "it hibernates" : undefined;
}

async function list(item: BackupItem, context: DataContext): Promise<RestorePoint[]> {
  const [generations, own] = await Promise.all([
    // A downstream cluster has no generations, and its own key can be refused a list of their folder.
    isDownstreamOwner(context.cluster) ? [] : generationsOf(context.cluster, item, context.access),
    ownPoints(item, context),
  ]);
  return [...generations.flatMap(({ points }) => points), ...own];
}

function ownPoints(item: BackupItem, context: DataContext): Promise<RestorePoint[]> {
  return listPoints(item, context, (folder) => pointsIn(folder, context.access));
}

async function holdIfLost(item: BackupItem, context: DataContext): Promise<boolean> {
  const { kubectl } = context;
  const isHeld = await isHeldForRestore(item, context);
  if (isHeld && item.startEmpty && !(await withoutFailedRecovery(item, context))) {
    await release(item, context);
    return false;
  }
  if (isHeld || item.startEmpty || (await readDatabase(item, kubectl))) return isHeld;
  // A new database adopts the PVCs that a user has kept.
  const claims = await partsOf(item, kubectl, "persistentvolumeclaims");
  if (claims.some(({ metadata }) => !("ownerReferences" in metadata))) return false;
  const point = pointFor(item, await list(item, context), context);
  if (point) await hold<Restore>(item, context, { point, objects: await objectsFor(item, point, context) });
  return point !== undefined;
}

async function recover(item: BackupItem, context: DataContext): Promise<RestorePoint | undefined> {
  const { kubectl, progress } = context;
  const { point, target, objects: folder, replaces } = (await readHold<Restore>(item, context)) ?? {};
  if (!point || !folder) return undefined;
  const live = await withoutFailedRecovery(item, context);
  // Only `rollBack` deletes a database, which can have new data by now.
  if (live && (live.metadata.uid === replaces || live.metadata.annotations?.[restoredAnnotation] !== point.folder)) {
    await release(item, context);
    return undefined;
  }
  const objects = await loadObjects(folder, context);
  const saved = objects.pop() as Database;
  const prepareChart = (): Promise<void> => prepareChartOf(saved, chartSecretsIn(objects, folder), kubectl);
  progress(`restoring ${itemId(item)} from ${point.time}`);
  if (!live) {
    for (const object of objects) await createMissing(kubectl, object);
    await prepareChart();
    await startRecovery(item, saved, target ?? point, context);
  }
  await waitForRecovery(item, `cannot restore ${itemId(item)}`, kubectl).catch((error: unknown) => {
    const others = orrery(`restore ${hintedStack(context.cluster)} --database ${item.namespace}/${item.name}`);
    throw new Error(
      `${messageOf(error)}; fix the cause and run the command again, or choose another backup with \`${others}\``,
      { cause: error },
    );
  });
  // Git can have created the release in the meantime.
  await prepareChart();
  await handOver(item, saved, kubectl);
  if (!isRehearsal()) await protect(item, context, { mayFail: false });
  await release(item, context);
  return point;
}

async function rollBack(item: BackupItem, point: RestorePoint, context: DataContext): Promise<void> {
  const { kubectl } = context;
  const [note, live] = await Promise.all([readHold<Restore>(item, context), readDatabase(item, kubectl)]);
  if (live && hasOwnArchive(live)) throw new Error(`cannot restore ${itemId(item)}: ${whyUnprotected(live)}`);
  const isSame =
    note?.point?.folder === point.folder &&
    note.point.id === point.id &&
    (point.id !== "" || note.point.time === point.time);
  if (!isSame || (live && live.metadata.uid === note.replaces)) {
    const folder =
      live && !isRecovering(live)
        ? await saveObjects(item, live, await objectsOf(live, kubectl), context)
        : (note?.objects ?? (await objectsFor(item, point, context)));
    const objects = await loadObjects(folder, context);
    const hasGrown = live && (await archiveChanges(item, live, context)) === point.folder;
    // The new end of the WAL can have the damage.
    const target = hasGrown && point.id === endOfWal ? { ...point, id: "" } : point;
    if (live) await testBackup(item, objects.at(-1) as Database, target, context);
    await hold<Restore>(item, context, { point, target, objects: folder, replaces: live?.metadata.uid });
    if (live) await deleteOriginal(item, live, objects, context);
  }
  if (!(await recover(item, context))) {
    throw new Error(`cannot restore ${itemId(item)}: another tool has created it again; run the command again`);
  }
}

async function deleteOriginal(
  item: BackupItem,
  live: Database,
  objects: KubernetesObject[],
  context: DataContext,
): Promise<void> {
  // Applications that keep running must not get another password.
  for (const secret of objects.filter(({ metadata }) => generatedSecrets(item.name).includes(metadata.name))) {
    await mergeInto(context.kubectl, placeOf(secret), { metadata: { ownerReferences: null } });
  }
  await archiveChanges(item, live, context);
  context.progress(`deleting ${itemId(item)}; its backups are kept`);
  await deleteDatabase(item, context.kubectl);
}

/**
 * Allows a restore to the present, which also undoes this one.
 * @returns the folder that has the changes; undefined if the database cannot archive them
 */
async function archiveChanges(item: BackupItem, live: Database, context: DataContext): Promise<string | undefined> {
  if (!live.status?.readyInstances || !archiverOf(live)) return undefined;
  const folder = folderOf(item, live, context);
  try {
    await flushWal(live, folder, context);
    return folder;
  } catch (error) {
    (context.warn ?? context.progress)(`the last changes of ${itemId(item)} have no backup: ${messageOf(error)}`);
    return undefined;
  }
}

/** Returns the database. Deletes it instead if its recovery has failed, because CloudNativePG stops trying. */
async function withoutFailedRecovery(item: BackupItem, { kubectl }: DataContext): Promise<Database | undefined> {
  const live = await readDatabase(item, kubectl);
  if (!live || !isRecovering(live) || (await recoveryOf(item, kubectl))?.state !== "failed") return live;
  await deleteDatabase(item, kubectl);
  return undefined;
}

/** Returns the folder with the saved objects for a point. A generation has none, and uses those of the first folder. */
async function objectsFor(item: BackupItem, point: RestorePoint, context: DataContext): Promise<string> {
  const folders = await foldersOf(item, context);
  const folder = folders.includes(point.folder) ? point.folder : folders[0];
  if (folder) return folder;
  const generation = Number(point.folder.split("-").at(-1));
  throw new Error(
    `${itemId(item)} only has backups from the setting databases of talos-backup; to restore it, set ` +
      `addons.talos-backup.settings.databases to { generation: ${generation + 1}, restoreFrom: ${generation} } for one \`up\``,
  );
}
