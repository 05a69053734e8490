/**
 * VolSync's mover for a Restic repository in the lab's bucket. The file of a snapshot also has its data. The lab only
 * has digests of Secrets, so it reads the repository from an annotation.
 * Source: github.com/backube/volsync, v0.16.0: mover-restic/entry.sh.
 */
import { bucketOf } from "../s3/buckets.ts";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import { timestamp } from "../world/clock.ts";
import type { World } from "../world/world.ts";
import { keyFile, masterKey, openSnapshot, sealSnapshot } from "./restic-format.ts";

/** Texts by path. */
export type Files = Record<string, string>;

/** Content of a file that only root can read. */
export const onlyForRoot = "only for root";

export function repositoryIn(secret: KubernetesObject | undefined): string | undefined {
  return secret?.metadata.annotations?.["orrery/repository"];
}

/**
 * Backs up or restores the files of a volume. Returns undefined if the job fails without an effect.
 * @param isFinished false restores only the first file
 */
export function runRestic(
  world: World,
  { kind, spec }: KubernetesObject,
  secret: KubernetesObject,
  files: Files,
  isFinished: boolean,
): { logs: string; hasFailed?: boolean } | undefined {
  const isBackup = kind === "ReplicationSource";
  if (isBackup && Object.keys(files).length === 0) return { logs: "== Directory is empty skipping backup ===" };
  const [, name = "", folder] = /^s3:\w+:\/\/[^/]+\/([^/]+)\/(.+)$/.exec(repositoryIn(secret) ?? "") ?? [];
  const bucket = bucketOf(world, name);
  const password: string = (secret.data as Yaml).RESTIC_PASSWORD;
  if (!bucket.read(`${folder}/config`)) bucket.write(`${folder}/config`, password);
  if (String(bucket.read(`${folder}/config`)) !== password) return undefined;
  const key = masterKey(password);
  const newestFirst = bucket
    .list(`${folder}/snapshots/`)
    // Restic skips a snapshot that it cannot read.
    .flatMap((file) => openSnapshot(file.key, bucket.read(file.key), key) ?? [])
    .sort((a, b) => b.atMs - a.atMs);
  const isRoot = !spec.restic.moverSecurityContext?.runAsNonRoot;
  if (isBackup) {
    const [parent] = newestFirst;
    const atMs = Math.max(Date.parse(timestamp(world.clock.nowMs)), (parent?.atMs ?? 0) + 1000);
    const read = Object.fromEntries(Object.entries(files).filter(([, text]) => isRoot || text !== onlyForRoot));
    const { id, content } = sealSnapshot({ atMs, files: read }, parent?.files ?? {}, key);
    const opener = keyFile(secret, key);
    if (opener) bucket.write(`${folder}/keys/lab`, opener);
    bucket.write(`${folder}/snapshots/${id}`, content, new Date(atMs));
    const hasFailed = Object.keys(read).length < Object.keys(files).length;
    const warning = hasFailed ? "\nWarning: at least one source file could not be read" : "";
    return { logs: `snapshot ${id.slice(0, 8)} saved${warning}`, hasFailed };
  }
  const { restoreAsOf, previous = 0, enableFileDeletion } = spec.restic;
  const chosen = newestFirst.filter(({ atMs }) => !restoreAsOf || atMs < Date.parse(restoreAsOf) + 1000)[previous];
  if (!chosen) return { logs: "No eligible snapshots found\n=== No data will be restored ===" };
  if (enableFileDeletion && !isRoot && "lost+found" in files) return undefined;
  if (enableFileDeletion) for (const path of Object.keys(files)) delete files[path];
  Object.assign(files, Object.fromEntries(Object.entries(chosen.files).slice(0, isFinished ? undefined : 1)));
  return { logs: `restoring snapshot ${chosen.id.slice(0, 8)} of [/data] to .` };
}
