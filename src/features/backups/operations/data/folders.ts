/**
 * The folders of an item in the bucket. Each object that the item has been, an *incarnation*, has its own, so a new
 * cluster never expires the backups of a lost one:
 *
 *     data/<cluster>/<kind>/<namespace>/<name>/<incarnation>/...
 *     data/<cluster>/<kind>/<namespace>/<name>/objects/<number>.<incarnation>.<new|successor>.<owner>.json.age
 *
 * The second file is a Kubernetes List, which age encrypts with the password. Its number does not depend on a clock.
 * The owner is a digest of the password, because clusters of other sites can have the same name.
 */

import { restoredAnnotation } from "../../../../model/annotated.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { observe } from "../../../../model/observation.ts";
import { Bucket } from "../../../../operations/snapshots/bucket.ts";
import { sha256 } from "../../../../util/checksums.ts";
import { linesOf, linesText, markContested, readSeen, twoWritersHint, writeSeen } from "./lines.ts";
import { itemId } from "./record.ts";
import type { BackupItem, DataContext, RestorePoint } from "./types.ts";

/** An object from the API server. */
export interface Incarnation {
  metadata: { uid?: string; creationTimestamp?: string; annotations?: Record<string, string> };
}

interface Entry {
  key: string;
  number: number;
  folder: string;
  /** True if it replaces the earlier incarnations: it was restored, or the user has allowed it to start empty. */
  isSuccessor: boolean;
}

type Context = Pick<DataContext, "cluster" | "access" | "password" | "earlierPasswords">;

/** The password has 256 random bits, so a slow derivation adds nothing. */
const scryptWorkFactor = 10;

export function folderOf(item: BackupItem, { metadata }: Incarnation, context: Pick<Context, "cluster">): string {
  const { uid, creationTimestamp } = metadata;
  if (!uid || !creationTimestamp) throw new Error(`${item.kind} ${item.namespace}/${item.name} has no UID`);
  return `${rootOf(item, context)}/${creationTimestamp.replaceAll(/[-:]|\.\d+/g, "")}-${uid.slice(0, 8)}`;
}

/** Records an incarnation with the objects that create it again, and returns its folder. Only recorded folders are listed. */
export async function saveObjects(
  item: BackupItem,
  live: Incarnation,
  objects: readonly KubernetesObject[],
  context: Context,
  isRestored: boolean = live.metadata.annotations?.[restoredAnnotation] !== undefined,
): Promise<string> {
  const [root, folder] = [rootOf(item, context), folderOf(item, live, context)];
  const entries = await entriesIn(root, context);
  const own = entries.find((entry) => entry.folder === folder);
  // An etcd snapshot can bring back an earlier incarnation.
  const source = live.metadata.annotations?.[restoredAnnotation];
  const replacesLater = entriesAfter(folder, entries).some((later) => item.startEmpty || later.folder === source);
  const number = own && !replacesLater ? own.number : (entries.at(-1)?.number ?? 0) + 1;
  const origin = own?.isSuccessor || isRestored || item.startEmpty ? "successor" : "new";
  const encrypter = new (await import("age-encryption")).Encrypter();
  encrypter.setPassphrase(passwordIn(context));
  encrypter.setScryptWorkFactor(scryptWorkFactor);
  const content = await encrypter.encrypt(JSON.stringify({ apiVersion: "v1", kind: "List", items: objects }));
  const key = `${root}/objects/${number}.${folder.slice(root.length + 1)}.${origin}.${ownerOf(context)}.json.age`;
  await new Bucket(context.access).write(key, content);
  return folder;
}

/** Returns the objects that were last saved for a folder. @throws Error if they are missing or damaged */
export async function loadObjects(folder: string, context: Context): Promise<KubernetesObject[]> {
  const key = await keyOf(folder, context);
  const content = key && (await new Bucket(context.access).read(key));
  const bucket = `s3://${context.access.bucket}`;
  if (!content) throw new Error(`the saved objects of ${bucket}/${folder} do not exist`);
  const decrypter = new (await import("age-encryption")).Decrypter();
  decrypter.addPassphrase(passwordOf(key, context) ?? passwordIn(context));
  const objects = await observe(async () => JSON.parse(await decrypter.decrypt(content, "text")).items);
  if (objects.isKnown) return objects.value;
  const cause = passwordOf(key, context)
    ? "damaged"
    : "from a cluster with other secrets, such as a destroyed one, and only opens with the state in that cluster's recovery file";
  throw new Error(`cannot decrypt ${bucket}/${key}: it is ${cause}`);
}

/** Returns the password of an existing folder, which can be from before the cluster got new keys. */
export async function passwordOfFolder(folder: string, context: Context): Promise<string> {
  const key = context.earlierPasswords?.length ? await keyOf(folder, context) : undefined;
  return (key && passwordOf(key, context)) || context.password;
}

/** Returns whether a password of this cluster opens a recorded folder. */
export async function isOwnFolder(folder: string, context: Context): Promise<boolean> {
  return passwordOf((await keyOf(folder, context)) ?? "", context) !== undefined;
}

/** Returns when the incarnation of a folder was created, in ISO 8601. */
export function creationOf(folder: string): string | undefined {
  const [, ...parts] = /\/(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\d)Z-\w+$/.exec(folder) ?? [];
  return parts.length > 0 ? `${parts.slice(0, 3).join("-")}:${parts.slice(3).join(":")}.000Z` : undefined;
}

/** Returns the recorded folders of an item, oldest first. */
export async function foldersOf(item: BackupItem, context: Context): Promise<string[]> {
  return (await entriesIn(rootOf(item, context), context)).map(({ folder }) => folder);
}

/** Returns the backups of all incarnations, oldest first. @param pointsIn returns the complete backups in a folder */
export async function listPoints(
  item: BackupItem,
  context: Context,
  pointsIn: (folder: string) => Promise<RestorePoint[]>,
): Promise<RestorePoint[]> {
  const all: RestorePoint[] = [];
  const entries = await entriesIn(rootOf(item, context), context);
  for (const { folder, isSuccessor } of entries) {
    const points = (await pointsIn(folder)).toSorted((a, b) => Date.parse(a.time) - Date.parse(b.time));
    const mark = isSuccessor || all.length === 0 ? {} : { isUnrelated: true as const };
    all.push(...points.map((point) => ({ ...point, ...mark })));
  }
  const latest = entries.find(({ folder }) => folder === latestOf(all)?.folder);
  const replaced = latest ? pointsBefore(latest, entries, all) : [];
  const seen = latest && replaced.length > 0 && (await readSeen(latest.key, context));
  return seen ? [...markContested(replaced, seen), ...all.filter((point) => !replaced.includes(point))] : all;
}

/** Returns the backup that a recovery uses. An item that has started empty does not hide the data before it. */
export function latestOf(points: readonly RestorePoint[]): RestorePoint | undefined {
  return points.findLast(({ isUnrelated, isIncomplete, doubt }) => !isUnrelated && !isIncomplete && !doubt);
}

/** Notes which backups the last successor replaces. Returns whether the user has accepted the live object as that one. */
export async function noteReplaced(
  item: BackupItem,
  folder: string,
  points: readonly RestorePoint[],
  context: Context,
): Promise<boolean> {
  const entries = await entriesIn(rootOf(item, context), context);
  const last = entries.findLast(({ isSuccessor }) => isSuccessor);
  if (!last || entries.length < 2) return false;
  const isAccepted = item.startEmpty === true && last.folder === folder;
  if (isAccepted || !(await readSeen(last.key, context)))
    await writeSeen(last.key, pointsBefore(last, entries, points), context);
  return isAccepted;
}

/** Notes what the latest incarnation replaces, and reports if a recovery would not use the backups of the live object. */
export async function warnIfUnrelated(
  item: BackupItem,
  folder: string,
  points: readonly RestorePoint[],
  context: DataContext,
): Promise<void> {
  const [latest, lines] = [latestOf(points), linesOf(points)];
  const entries = await entriesIn(rootOf(item, context), context);
  if (!latest || entries.length < 2) return;
  const { warn = context.progress } = context;
  if (await noteReplaced(item, folder, points, context)) return;
  if (lines) warn(`${linesText(item, lines)}; ${twoWritersHint(context.cluster)}`);
  else if (latest.folder === folder) return;
  else if (entriesAfter(folder, entries).some((later) => later.folder === latest.folder)) {
    warn(
      `${itemId(item)} was replaced by a restored copy, whose newest backup is from ${latest.time}; ` +
        `if it has returned with an earlier etcd snapshot, restore that backup; ${twoWritersHint(context.cluster)}`,
    );
  } else if (entries.some((entry) => entry.folder === folder && !entry.isSuccessor)) {
    warn(unrelatedWarning(item, latest));
  }
}

export function unrelatedWarning({ kind, namespace, name }: BackupItem, latest: RestorePoint): string {
  return (
    `${kind} ${namespace}/${name} was created again without its data, so a recovery uses the backup from ${latest.time}; ` +
    `restore that backup, or accept the new data: add ${namespace}/${name} to backup.startEmpty for one \`up\``
  );
}

/** Returns an object without its status, its owners, and the metadata that the API server sets. */
export function manifestOf({ status: _, metadata, ...rest }: KubernetesObject): KubernetesObject {
  const { name, namespace, labels, annotations: { [restoredAnnotation]: _folder, ...annotations } = {} } = metadata;
  return { ...rest, metadata: { name, ...(namespace && { namespace }), ...(labels && { labels }), annotations } };
}

export function rootOf({ kind, namespace, name }: BackupItem, { cluster }: Pick<Context, "cluster">): string {
  return `data/${cluster}/${kind}/${namespace}/${name}`;
}

/** A cluster without own entries gets those of others, so that one with a lost state does not start empty unnoticed. */
async function entriesIn(root: string, context: Context): Promise<Entry[]> {
  const all = await new Bucket(context.access).list(`${root}/objects/`);
  const own = all.filter(({ key }) => passwordOf(key, context));
  const entries = (own.length > 0 ? own : all).flatMap(({ key }): Entry[] => {
    const [, number, name, origin] = /\/(\d+)\.([\w-]+)\.(new|successor)\.\w+\.json\.age$/.exec(key) ?? [];
    return name ? [{ key, number: Number(number), folder: `${root}/${name}`, isSuccessor: origin !== "new" }] : [];
  });
  // An incarnation that has become a successor later has both files.
  entries.sort((a, b) => a.number - b.number || a.key.localeCompare(b.key));
  return entries.filter((entry) => entry === entries.findLast(({ folder }) => folder === entry.folder));
}

function entriesAfter(folder: string, entries: readonly Entry[]): Entry[] {
  const index = entries.findIndex((entry) => entry.folder === folder);
  return index < 0 ? [] : entries.slice(index + 1);
}

async function keyOf(folder: string, context: Context): Promise<string | undefined> {
  const entries = await entriesIn(folder.slice(0, folder.lastIndexOf("/")), context);
  return entries.find((entry) => entry.folder === folder)?.key;
}

/** Returns the password of an entry; undefined if it is from another cluster. */
function passwordOf(key: string, { password, earlierPasswords = [] }: Context): string | undefined {
  return [password, ...earlierPasswords].find((each) => key.endsWith(`.${ownerOf({ password: each })}.json.age`));
}

function pointsBefore(entry: Entry, entries: readonly Entry[], points: readonly RestorePoint[]): RestorePoint[] {
  const earlier = entries.slice(0, entries.indexOf(entry)).map(({ folder }) => folder);
  return points.filter(({ folder }) => earlier.includes(folder));
}

function ownerOf({ password }: Pick<Context, "password">): string {
  return sha256(`owner:${password}`).slice(0, 8);
}

function passwordIn({ password }: Context): string {
  if (!password) throw new Error("the password of the backups is missing, because the cluster secret is not known");
  return password;
}
