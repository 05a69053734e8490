/** Encrypted snapshots of etcd, which contain all Secrets of the cluster. */
import { createCipheriv, pbkdf2Sync, randomBytes } from "node:crypto";
import { createReadStream, createWriteStream, existsSync, mkdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import type { Tools } from "../clients/cluster-tools.ts";
import type { NodeAddress } from "../clients/talosctl.ts";

export interface SnapshotOptions {
  folder: string;
  /** Password of the encryption; secret. */
  password: () => Promise<string>;
}

/** Iterations of `openssl enc -pbkdf2`. */
const iterations = 10_000;

/**
 * Saves a snapshot of etcd that `openssl enc -d -aes-256-cbc -pbkdf2` can decrypt. Never replaces an earlier one,
 * which can be from before an interrupted upgrade: later ones end with `-2`, `-3` and so on.
 * Source: github.com/openssl/openssl, apps/enc.c: the file starts with `Salted__` and the salt; key and initialization
 * vector come from PBKDF2 with SHA-256.
 */
export async function saveSnapshot(
  node: NodeAddress,
  name: string,
  { talosctl, write }: Tools,
  { folder, password }: SnapshotOptions,
): Promise<string> {
  const plain = await write(`${name}.db`, "");
  await talosctl.saveSnapshot(node, plain);
  const salt = randomBytes(8);
  const derived = pbkdf2Sync(await password(), salt, iterations, 48, "sha256");
  const cipher = createCipheriv("aes-256-cbc", derived.subarray(0, 32), derived.subarray(32));
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  let path = join(folder, `${name}.db.enc`);
  for (let number = 2; existsSync(path); number += 1) path = join(folder, `${name}-${number}.db.enc`);
  const file = createWriteStream(`${path}.part`, { mode: 0o600 });
  file.write(Buffer.concat([Buffer.from("Salted__"), salt]));
  await pipeline(createReadStream(plain), cipher, file);
  renameSync(`${path}.part`, path);
  return path;
}
