/**
 * The Restic repository of a volume, which is one folder in the bucket.
 * Source: github.com/restic/restic, v0.18.1: doc/design.rst (a snapshot's file is written last; locks).
 */

import type { KubernetesObject } from "../../../../../model/facts.ts";
import { Bucket } from "../../../../../operations/snapshots/bucket.ts";
import { sha256 } from "../../../../../util/checksums.ts";
import { authorityKey } from "../../bucket-trust.ts";
import { passwordOfFolder } from "../folders.ts";
import type { BackupItem, DataContext, RestorePoint } from "../types.ts";
import { incompleteAmong, readVerdicts } from "./completeness.ts";
import { readDoubts } from "./emptied.ts";
import { readResticFiles } from "./restic-files.ts";

export interface Snapshot extends RestorePoint {
  /** Restic's own time of a snapshot, in ISO 8601. `time` is its end. */
  startTime: string;
}

interface SnapshotFile {
  time: string;
  /** Since Restic 0.17. */
  summary?: {
    backup_start: string;
    backup_end: string;
    files_changed: number;
    files_unmodified: number;
    total_files_processed: number;
    total_bytes_processed?: number;
  };
}

/** Restic renews a lock every five minutes, and `restic unlock` deletes it at this age. */
const staleLockMs = 1_800_000;

/** Returns the snapshots, oldest first. One that cannot be read has the time of its upload. */
export async function snapshotsIn(item: BackupItem, folder: string, context: DataContext): Promise<Snapshot[]> {
  const prefix = `${folder}/snapshots/`;
  const [files, locks, verdicts] = await Promise.all([
    filesIn<SnapshotFile>(item, folder, "snapshots", context),
    locksIn(item, folder, context),
    readVerdicts(folder, context.access),
  ]);
  const facts = files
    .map(({ key, time, content }) => {
      const { backup_end, files_changed = 0, files_unmodified = 0, total_files_processed = 0 } = content?.summary ?? {};
      const startMs = Date.parse(content?.time ?? "") || Date.parse(time);
      const id = key.slice(prefix.length, prefix.length + 8);
      // `restic backup --time` only sets the start.
      const durationMs = Date.parse(backup_end ?? "") - Date.parse(content?.summary?.backup_start ?? "") || 0;
      const counts = { files: total_files_processed, continued: files_changed + files_unmodified };
      const bytes = content?.summary?.total_bytes_processed;
      const contents = bytes === undefined ? undefined : { ...counts, bytes, unmodified: files_unmodified };
      return { id, startMs, endMs: startMs + durationMs, ...counts, contents };
    })
    .filter(({ id }) => /^[0-9a-f]{8}$/.test(id))
    .sort((a, b) => a.startMs - b.startMs);
  const incomplete = incompleteAmong(facts, verdicts, Math.min(...locks.map(({ timeMs }) => timeMs)));
  const judged = item.isChanging ? [] : facts.map((each) => ({ ...each, isIncomplete: incomplete.has(each.id) }));
  const doubts = await readDoubts(folder, judged, context.access);
  return facts.map(({ id, startMs, endMs }) => ({
    folder,
    id,
    time: new Date(endMs).toISOString(),
    startTime: new Date(startMs).toISOString(),
    ...(incomplete.has(id) && { isIncomplete: true }),
    ...(doubts.has(id) && { doubt: doubts.get(id) }),
  }));
}

/** Deletes the locks of killed movers. They make later jobs fail, and VolSync cannot unlock before a restore. */
export async function removeStaleLocks(item: BackupItem, folder: string, context: DataContext): Promise<void> {
  for (const { key, timeMs } of await locksIn(item, folder, context)) {
    if (Date.now() - timeMs > staleLockMs) await new Bucket(context.access).delete(key);
  }
}

async function locksIn(
  item: BackupItem,
  folder: string,
  context: DataContext,
): Promise<{ key: string; timeMs: number }[]> {
  const files = await filesIn<{ time: string }>(item, folder, "locks", context);
  return files.map(({ key, time, content }) => ({ key, timeMs: Date.parse(content?.time ?? time) }));
}

async function filesIn<Content>(
  { namespace }: BackupItem,
  folder: string,
  type: "snapshots" | "locks",
  context: DataContext,
): ReturnType<typeof readResticFiles<Content>> {
  const password = resticPassword(namespace, await passwordOfFolder(folder, context));
  return readResticFiles<Content>(folder, type, password, context.access);
}

function resticPassword(namespace: string | undefined, password: string): string {
  return sha256(`${namespace} ${password}`);
}

/** Returns the Secret of a mover. Its password only opens the volumes of its own namespace. */
export function repositorySecret(
  metadata: KubernetesObject["metadata"],
  folder: string,
  { access, password }: DataContext,
): KubernetesObject {
  const repository = `s3:${access.endpoint.replace(/\/+$/, "")}/${access.bucket}/${folder}`;
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { ...metadata, annotations: { "orrery/repository": repository } },
    stringData: {
      RESTIC_REPOSITORY: repository,
      RESTIC_PASSWORD: resticPassword(metadata.namespace, password),
      AWS_ACCESS_KEY_ID: access.accessKeyId,
      AWS_SECRET_ACCESS_KEY: access.secretAccessKey,
      AWS_DEFAULT_REGION: access.region,
      ...(access.authority && { [authorityKey]: access.authority }),
    },
  };
}

/** Returns the fields of `spec.restic` that name such a Secret. */
export function repositoryFields(
  secretName: string,
  { access }: DataContext,
): { repository: string; customCA?: object } {
  return { repository: secretName, ...(access.authority && { customCA: { secretName, key: authorityKey } }) };
}
