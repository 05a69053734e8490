/**
 * The Restic repository of a volume, which is one folder in the bucket.
 * Source: github.com/restic/restic, v0.18.1: doc/design.rst (a snapshot's file is written last; locks).
 */
import type { KubernetesObject } from "../../../../facts/facts.ts";
import { sha256 } from "../../../../machines/tools/checksums.ts";
import { authorityKey } from "../../authority.ts";
import { Bucket } from "../../bucket.ts";
import type { DataContext, RestorePoint } from "../types.ts";

/** Restic renews a lock every five minutes, and `restic unlock` deletes it at this age. */
const staleLockMs = 1_800_000;

/** Returns the snapshots by the end of their upload, oldest first. */
export async function snapshotsIn(folder: string, { access }: DataContext): Promise<RestorePoint[]> {
  const prefix = `${folder}/snapshots/`;
  return (await new Bucket(access).list(prefix))
    .map(({ key, time }) => ({ folder, id: key.slice(prefix.length, prefix.length + 8), time }))
    .filter(({ id }) => /^[0-9a-f]{8}$/.test(id))
    .sort((a, b) => a.time.localeCompare(b.time));
}

/** Deletes the locks of killed movers. They make later jobs fail, and VolSync cannot unlock before a restore. */
export async function removeStaleLocks(folder: string, { access }: DataContext): Promise<void> {
  const bucket = new Bucket(access);
  for (const { key, time } of await bucket.list(`${folder}/locks/`)) {
    if (Date.now() - Date.parse(time) > staleLockMs) await bucket.delete(key);
  }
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
      RESTIC_PASSWORD: sha256(`${metadata.namespace} ${password}`),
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
