/**
 * A Secret that is generated in the cluster, such as one that a chart only creates for an empty database. Its backup is the
 * saved object, so it has no schedule. It needs no hold, because it returns before the add-ons.
 * Source: github.com/zitadel/zitadel-charts, zitadel-9.34.0: charts/zitadel/templates/job_setup.yaml.
 */
import { basename } from "node:path/posix";
import { isDeepStrictEqual } from "node:util";
import { orrery } from "../../../../config/command-name.ts";
import { hintedStack } from "../../../../config/hint-context.ts";
import { annotated, restoredAnnotation } from "../../../../model/annotated.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { observe } from "../../../../model/observation.ts";
import { readObject } from "../../../../operations/clients/kubectl.ts";
import { createMissing, mergeInto, placeOf, putObject } from "../../../../operations/clients/write-objects.ts";
import { Bucket, BucketError } from "../../../../operations/snapshots/bucket.ts";
import {
  creationOf,
  folderOf,
  foldersOf,
  isOwnFolder,
  latestOf,
  listPoints,
  loadObjects,
  manifestOf,
  saveObjects,
  warnIfUnrelated,
} from "./folders.ts";
import { pointFor } from "./point-for.ts";
import { itemId } from "./record.ts";
import type { BackupItem, BackupMethod, DataContext, RestorePoint } from "./types.ts";

export const secretMethod: BackupMethod = {
  protect,
  async unprotect() {},
  async backUp(item, context) {
    if (!(await save(item, context))) throw new Error(`${itemId(item)} does not exist`);
  },
  list,
  holdIfLost: async (item, context) => (await lostPoint(item, context)) !== undefined,
  async holdProvisionally() {},
  async recover(item, context) {
    const point = await lostPoint(item, context);
    for (const object of point ? await load(point, context) : []) await createMissing(context.kubectl, object);
    return point;
  },
  acceptExisting,
  async drill(_, point, context) {
    const [, secret] = await load(point, context);
    return `keys: ${Object.keys(secret.data ?? {}).join(", ")}`;
  },
  async rollBack(_, point, context) {
    const [namespace, secret] = await load(point, context);
    await createMissing(context.kubectl, namespace);
    await putObject(context.kubectl, secret);
  },
};

async function protect(item: BackupItem, context: DataContext): Promise<boolean> {
  try {
    const folder = await save(item, context);
    if (folder) await warnIfUnrelated(item, folder, await list(item, context), context);
    return folder !== undefined;
  } catch (error) {
    if (!item.isOptional || !(error instanceof BucketError)) throw error;
    const command = orrery(`backup ${hintedStack(context.cluster)}`);
    (context.warn ?? context.progress)(
      `${itemId(item)} has no new backup: ${error.message}; run \`${command}\` on a machine that reaches the bucket`,
    );
    return true;
  }
}

function read({ name, namespace }: BackupItem, { kubectl }: DataContext): Promise<KubernetesObject | undefined> {
  return readObject(kubectl, "secret", name, "--namespace", namespace);
}

async function save(item: BackupItem, context: DataContext): Promise<string | undefined> {
  const secret = await read(item, context);
  const namespace = secret && (await readObject<KubernetesObject>(context.kubectl, "namespace", item.namespace));
  if (!secret || !namespace) return undefined;
  const objects = [namespace, secret].map(manifestOf);
  const folder = await saveObjects(item, secret, objects, context, await continuesLatest(item, secret, context));
  await new Bucket(context.access).write(timeKey(folder), new Date().toISOString());
  return folder;
}

/** Another tool can have created the Secret again with the same values. */
async function continuesLatest(item: BackupItem, secret: KubernetesObject, context: DataContext): Promise<boolean> {
  if (secret.metadata.annotations?.[restoredAnnotation] !== undefined) return true;
  if ((await foldersOf(item, context)).includes(folderOf(item, secret, context))) return false;
  const latest = latestOf(await list(item, context));
  return latest !== undefined && hasValuesOf(latest, secret, context);
}

/** An add-on's manifests can create the Secret before its restore. */
async function acceptExisting(item: BackupItem, context: DataContext): Promise<void> {
  const secret = item.startEmpty ? undefined : await read(item, context);
  if (!secret || secret.metadata.annotations?.[restoredAnnotation] !== undefined) return;
  // The bucket must not block an item that exists.
  const equal = await observe(() => equalBackup(item, secret, context));
  const folder = equal.isKnown && equal.value;
  if (folder)
    await mergeInto(context.kubectl, placeOf(secret), { metadata: { annotations: { [restoredAnnotation]: folder } } });
}

/** Returns the folder of the backup that a restore would use, if a Secret that was never saved has its values. */
async function equalBackup(
  item: BackupItem,
  secret: KubernetesObject,
  context: DataContext,
): Promise<string | undefined> {
  if ((await foldersOf(item, context)).includes(folderOf(item, secret, context))) return undefined;
  const point = pointFor(item, await list(item, context), context);
  return point && (await hasValuesOf(point, secret, context)) ? point.folder : undefined;
}

async function hasValuesOf(point: RestorePoint, secret: KubernetesObject, context: DataContext): Promise<boolean> {
  if (!(await isOwnFolder(point.folder, context))) return false;
  return isDeepStrictEqual((await load(point, context))[1].data, secret.data);
}

/** A copy of the bucket has other upload times. */
function timeKey(folder: string): string {
  return `${folder}/saved-at.txt`;
}

async function load({ folder }: RestorePoint, context: DataContext): Promise<[KubernetesObject, KubernetesObject]> {
  const [namespace, secret] = await loadObjects(folder, context);
  if (!namespace || !secret) throw new Error(`the saved objects of ${folder} are not complete`);
  return [namespace, annotated(secret, { [restoredAnnotation]: folder })];
}

function list(item: BackupItem, context: DataContext): Promise<RestorePoint[]> {
  return listPoints(item, context, async (folder) => {
    // An add-on creates its Secret again in a cluster that replaces a destroyed one.
    if (item.addon && context.password && !(await isOwnFolder(folder, context))) return [];
    const savedAt = String(await new Bucket(context.access).read(timeKey(folder)));
    // A backup can lack the record of its time.
    const time = Number.isNaN(Date.parse(savedAt)) ? creationOf(folder) : savedAt;
    return time ? [{ folder, id: basename(folder), time }] : [];
  });
}

async function lostPoint(item: BackupItem, context: DataContext): Promise<RestorePoint | undefined> {
  return item.startEmpty || (await read(item, context))
    ? undefined
    : pointFor(item, await list(item, context), context);
}
