/**
 * VolSync's mover for a Restic repository in the lab's bucket. A snapshot is one JSON file. The lab only has digests of
 * Secrets, so it reads the repository from an annotation.
 * Source: github.com/backube/volsync, v0.16.0: mover-restic/entry.sh.
 */
import { randomBytes } from "node:crypto";
import { bucketOf } from "../s3/buckets.ts";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import { timestamp } from "../world/clock.ts";
import type { World } from "../world/world.ts";

/** Texts by path. */
export type Files = Record<string, string>;

export function repositoryIn(secret: KubernetesObject | undefined): string | undefined {
  return secret?.metadata.annotations?.["orrery/repository"];
}

/** Backs up or restores the files of a volume. Returns the log; undefined if the job fails. */
export function runRestic(
  world: World,
  { kind, spec }: KubernetesObject,
  secret: KubernetesObject,
  files: Files,
): string | undefined {
  const isBackup = kind === "ReplicationSource";
  if (isBackup && Object.keys(files).length === 0) return "== Directory is empty skipping backup ===";
  const [, name = "", folder] = /^s3:\w+:\/\/[^/]+\/([^/]+)\/(.+)$/.exec(repositoryIn(secret) ?? "") ?? [];
  const bucket = bucketOf(world, name);
  const password: string = (secret.data as Yaml).RESTIC_PASSWORD;
  if (!bucket.read(`${folder}/config`)) bucket.write(`${folder}/config`, password);
  if (String(bucket.read(`${folder}/config`)) !== password) return undefined;
  const newestFirst: { id: string; atMs: number; files: Files }[] = bucket
    .list(`${folder}/snapshots/`)
    // Restic skips a snapshot that it cannot read.
    .filter(({ bytes }) => bytes > 0)
    .map(({ key }) => JSON.parse(String(bucket.read(key))))
    .sort((a, b) => b.atMs - a.atMs);
  if (isBackup) {
    const [id, atMs] = [
      randomBytes(32).toString("hex"),
      Math.max(Date.parse(timestamp(world.clock.nowMs)), (newestFirst[0]?.atMs ?? 0) + 1000),
    ];
    bucket.write(`${folder}/snapshots/${id}`, JSON.stringify({ id, atMs, files }), new Date(atMs));
    return `snapshot ${id.slice(0, 8)} saved`;
  }
  const chosen = newestFirst[spec.restic.previous ?? 0];
  if (!chosen) return "No eligible snapshots found\n=== No data will be restored ===";
  if (spec.restic.enableFileDeletion && spec.restic.moverSecurityContext.runAsNonRoot && "lost+found" in files)
    return undefined;
  if (spec.restic.enableFileDeletion) for (const path of Object.keys(files)) delete files[path];
  Object.assign(files, chosen.files);
  return `restoring snapshot ${chosen.id.slice(0, 8)} of [/data] to .`;
}
