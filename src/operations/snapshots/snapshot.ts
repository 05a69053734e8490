/** Encrypted snapshots of etcd, which contain all Secrets of the cluster. */
import { createCipheriv, randomBytes } from "node:crypto";
import { createReadStream, existsSync, mkdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { messageOf } from "../../model/message.ts";
import { fileStream } from "../../setup/network/file-stream.ts";
import { withPrivateFile } from "../../util/private-folder.ts";
import { alarmReason } from "../clients/etcd-status.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { NodeAddress } from "../clients/talosctl.ts";
import { statusOf } from "../etcd/members.ts";
import { encrypt, keyOf } from "./snapshot-file.ts";
import { openStore, type Store, type StoreAccess, snapshotName } from "./store.ts";

export interface SnapshotOptions {
  folder: string;
  /** Password of the encryption; secret. */
  password: () => Promise<string>;
  /** Bucket for a second copy. @default none */
  store?: () => Promise<StoreAccess | undefined>;
}

/** Saves an etcd snapshot in the folder and in the bucket, and describes where. A failed upload doesn't throw. */
export async function saveSnapshot(
  node: NodeAddress,
  name: string,
  { talosctl }: Tools,
  options: SnapshotOptions,
): Promise<string> {
  const alarm = alarmReason([await statusOf(node, talosctl)]);
  if (alarm) throw new Error(alarm);
  return withPrivateFile(`${name}.db`, "", async (plain) => {
    await talosctl.saveSnapshot(node, plain);
    const path = await keepSnapshot(plain, name, options);
    const store = openStore(await options.store?.());
    if (!store) return path;
    return uploadSnapshot(plain, name, store).then(
      (location) => `${path} and ${location}`,
      (error: unknown) => `${path} only: ${messageOf(error)}`,
    );
  });
}

/** Encrypts a snapshot with the store's public key, and uploads it. Returns its location. */
export async function uploadSnapshot(plain: string, label: string, store: Store): Promise<string> {
  const name = snapshotName(label);
  await encrypt(plain, `${plain}.age`, store.access.publicKey);
  await store.upload(name, `${plain}.age`);
  return `${store.location}${name}`;
}

/**
 * Saves a snapshot of etcd that `openssl enc -d -aes-256-cbc -pbkdf2` can decrypt. Never replaces an earlier one,
 * which can be from before an interrupted upgrade: later ones end with `-2`, `-3` and so on.
 * Source: github.com/openssl/openssl, apps/enc.c: the file starts with `Salted__` and the salt; key and initialization
 * vector come from PBKDF2 with SHA-256.
 */
export async function keepSnapshot(
  plain: string,
  name: string,
  { folder, password }: SnapshotOptions,
): Promise<string> {
  const salt = randomBytes(8);
  const cipher = createCipheriv("aes-256-cbc", ...keyOf(await password(), salt));
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  let path = join(folder, `${name}.db.enc`);
  for (let number = 2; existsSync(path); number += 1) path = join(folder, `${name}-${number}.db.enc`);
  const file = fileStream(`${path}.part`);
  file.write(Buffer.concat([Buffer.from("Salted__"), salt]));
  await pipeline(createReadStream(plain), cipher, file);
  renameSync(`${path}.part`, path);
  return path;
}
