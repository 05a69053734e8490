/**
 * A Secret that its chart only creates for an empty database. Its backup is the saved object, so it has no schedule. It
 * needs no hold, because pods wait for their Secrets.
 * Source: github.com/zitadel/zitadel-charts, zitadel-9.34.0: charts/zitadel/templates/job_setup.yaml.
 */
import { basename, dirname } from "node:path/posix";
import { annotated } from "../../../facts/annotated.ts";
import type { KubernetesObject } from "../../../facts/facts.ts";
import { readObject } from "../../clients/kubectl.ts";
import { Bucket } from "../bucket.ts";
import {
  latestOf,
  listPoints,
  loadObjects,
  manifestOf,
  restoredAnnotation,
  saveObjects,
  warnIfUnrelated,
} from "./folders.ts";
import { createMissing, putObject } from "./objects.ts";
import { itemId } from "./record.ts";
import type { BackupItem, BackupMethod, DataContext, RestorePoint } from "./types.ts";

export const secretMethod: BackupMethod = {
  async protect(item, context) {
    const folder = await save(item, context);
    if (folder) await warnIfUnrelated(item, folder, await list(item, context), context);
    return folder !== undefined;
  },
  async unprotect() {},
  async backUp(item, context) {
    if (!(await save(item, context))) throw new Error(`${itemId(item)} does not exist`);
  },
  list,
  holdIfLost: async (item, context) => (await lostPoint(item, context)) !== undefined,
  async recover(item, context) {
    const point = await lostPoint(item, context);
    for (const object of point ? await load(point, context) : []) await createMissing(context.kubectl, object);
    return point;
  },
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

function read({ name, namespace }: BackupItem, { kubectl }: DataContext): Promise<KubernetesObject | undefined> {
  return readObject(kubectl, "secret", name, "--namespace", namespace);
}

async function save(item: BackupItem, context: DataContext): Promise<string | undefined> {
  const secret = await read(item, context);
  const namespace = secret && (await readObject<KubernetesObject>(context.kubectl, "namespace", item.namespace));
  return secret && namespace && saveObjects(item, secret, [namespace, secret].map(manifestOf), context);
}

async function load({ folder }: RestorePoint, context: DataContext): Promise<[KubernetesObject, KubernetesObject]> {
  const [namespace, secret] = await loadObjects(folder, context);
  if (!namespace || !secret) throw new Error(`the saved objects of ${folder} are not complete`);
  return [namespace, annotated(secret, { [restoredAnnotation]: folder })];
}

function list(item: BackupItem, context: DataContext): Promise<RestorePoint[]> {
  return listPoints(item, context, async (folder) => {
    const [id, files] = [basename(folder), await new Bucket(context.access).list(`${dirname(folder)}/objects/`)];
    return files
      .filter(({ key }) => key.includes(id))
      .slice(-1)
      .map(({ time }) => ({ folder, id, time }));
  });
}

async function lostPoint(item: BackupItem, context: DataContext): Promise<RestorePoint | undefined> {
  return item.startEmpty || (await read(item, context)) ? undefined : latestOf(await list(item, context));
}
