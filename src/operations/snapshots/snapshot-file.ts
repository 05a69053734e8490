/**
 * Encrypts and decrypts etcd snapshot files, and checks their integrity and which cluster they come from.
 * Source: github.com/etcd-io/etcd, v3.6: etcdutl/snapshot/v3_snapshot.go (a snapshot is the database and its SHA-256).
 */
import { createDecipheriv, createHash, pbkdf2Sync } from "node:crypto";
import { createReadStream, renameSync, rmSync, statSync } from "node:fs";
import { Readable, type Transform } from "node:stream";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createZstdDecompress } from "node:zlib";
import { keysIn, type PublicKeys } from "../../config/public-keys.ts";
import { fileStream } from "../../setup/network/file-stream.ts";
import { type ClusterIdentity, publicPassword } from "./identity.ts";

/** Iterations of `openssl enc -pbkdf2`. */
const iterations = 10_000;

const hashBytes = 32;
const blockBytes = 16;
const zstdMagic = "28b52ffd";
const salted = "Salted__";

/** Keys of a snapshot. Each is only requested for a file in its format. */
export interface SnapshotKeys {
  /** Password of the files in `.orrery/snapshots`. */
  password: () => Promise<string>;
  /** Private keys of age. */
  identities: () => string[];
}

/**
 * Writes the content of a file from age or `openssl enc` to `target`, and decompresses zstd. Other files are copied.
 * @param name of the snapshot in messages
 * @throws Error if the key is wrong or the file is damaged
 */
export async function decrypt(name: string, file: string, target: string, keys: SnapshotKeys): Promise<void> {
  const head = await buffer(createReadStream(file, { end: 20 }));
  const text = head.toString("latin1");
  if (text.startsWith("age-encryption.org/")) {
    const decrypter = new (await import("age-encryption")).Decrypter();
    for (const identity of keys.identities()) {
      try {
        decrypter.addIdentity(identity);
      } catch {
        // The library's error is not passed on, because it contains the key.
        throw new Error(`cannot decrypt snapshot ${name}: a private key has a wrong checksum; copy it again`);
      }
    }
    try {
      await pipeline(await decrypter.decrypt(webStream(file)), fileStream(target));
    } catch (error) {
      if (isFileError(error)) throw error;
      const reason = /no identity matched/.test(String(error)) ? "it was encrypted for another key" : "it is damaged";
      throw new Error(`cannot decrypt snapshot ${name}: ${reason}`, { cause: error });
    }
  } else if (text.startsWith(salted)) {
    const password = (await hasPublicPassword(file)) ? publicPassword : await keys.password();
    const decipher = createDecipheriv("aes-256-cbc", ...keyOf(password, head.subarray(salted.length, blockBytes)));
    await copy(file, target, [decipher], blockBytes).catch((error: unknown) => {
      if (isFileError(error)) throw error;
      throw new Error(`cannot decrypt snapshot ${name}: it is from another cluster, or damaged`, { cause: error });
    });
  } else await copy(file, target);
  await decompress(name, target);
}

/** Replaces a file with its content if it is in the format of zstd, which talos-backup applies before age. */
async function decompress(name: string, file: string): Promise<void> {
  if ((await buffer(createReadStream(file, { end: 3 }))).toString("hex") !== zstdMagic) return;
  const compressed = `${file}.zst`;
  renameSync(file, compressed);
  try {
    await copy(compressed, file, [createZstdDecompress()]);
  } catch (error) {
    throw isFileError(error) ? error : new Error(`cannot decompress snapshot ${name}: it is damaged`, { cause: error });
  } finally {
    rmSync(compressed);
  }
}

/** Returns the key and the initialization vector of `openssl enc -aes-256-cbc -pbkdf2`. */
export function keyOf(password: string, salt: Buffer): [key: Buffer, vector: Buffer] {
  if (!password) throw new Error("the password of the snapshots is missing, because the cluster secret is not known");
  const derived = pbkdf2Sync(password, salt, iterations, 48, "sha256");
  return [derived.subarray(0, 32), derived.subarray(32)];
}

/** Returns whether {@link publicPassword} decrypts a file to an intact snapshot. */
export async function hasPublicPassword(file: string): Promise<boolean> {
  const { size } = statSync(file);
  const head = await buffer(createReadStream(file, { end: blockBytes - 1 }));
  if (size < 2 * blockBytes || !head.toString("latin1").startsWith(salted)) return false;
  const [key, vector] = keyOf(publicPassword, head.subarray(salted.length));
  const isIntactFrom = async (start: number) => {
    const decipher = createDecipheriv("aes-256-cbc", key, vector);
    const hash = createHash("sha256");
    let tail = Buffer.alloc(0);
    for await (const chunk of createReadStream(file, { start })) {
      const part = Buffer.concat([tail, decipher.update(chunk)]);
      hash.update(part.subarray(0, -hashBytes));
      tail = part.subarray(-hashBytes);
    }
    const last = Buffer.concat([tail, decipher.final()]);
    return hash.update(last.subarray(0, -hashBytes)).digest().equals(last.subarray(-hashBytes));
  };
  try {
    // For most other passwords, the padding in the last block already fails, so the file is not read.
    await isIntactFrom(size - 2 * blockBytes);
    return await isIntactFrom(blockBytes);
  } catch (error) {
    if (isFileError(error)) throw error;
    return false;
  }
}

/** Encrypts a file for public keys of age, as talos-backup does. */
export async function encrypt(file: string, target: string, publicKey: PublicKeys): Promise<void> {
  const encrypter = new (await import("age-encryption")).Encrypter();
  for (const key of keysIn(publicKey)) encrypter.addRecipient(key);
  await pipeline(await encrypter.encrypt(webStream(file)), fileStream(target));
}

/** Returns the checksum of a decrypted snapshot. @throws Error if it does not match the content */
export async function requireIntact(name: string, file: string): Promise<string> {
  const end = statSync(file).size - hashBytes;
  if (end > 0) {
    const hash = await hashOf(file, end);
    if (hash.equals(await buffer(createReadStream(file, { start: end })))) return hash.toString("hex");
  }
  throw new Error(`${name} is damaged, or not an etcd snapshot: its checksum does not match; use another snapshot`);
}

/** Returns the SHA-256 of the first bytes of a file. */
export async function hashOf(file: string, bytes: number): Promise<Buffer> {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(file, { end: bytes - 1 })) hash.update(chunk);
  return hash.digest();
}

/**
 * Checks that a decrypted snapshot is from a cluster. The database stores its keys as plain text.
 * @throws Error if it is not
 */
export async function requireFrom(name: string, file: string, cluster: string, { tokenKey }: ClusterIdentity) {
  let tail = Buffer.alloc(0);
  for await (const chunk of createReadStream(file)) {
    const part = Buffer.concat([tail, chunk]);
    if (part.includes(tokenKey)) return;
    tail = part.subarray(-tokenKey.length);
  }
  throw new Error(`${name} is not a snapshot of cluster ${cluster}: it is from a cluster with other secrets`);
}

async function copy(file: string, target: string, steps: Transform[] = [], start = 0): Promise<void> {
  // Open the output first: if that throws, nothing would handle the errors of a read stream that already exists.
  const output = fileStream(target);
  await pipeline([createReadStream(file, { start }), ...steps, output]);
}

function webStream(file: string): ReadableStream<Uint8Array> {
  return Readable.toWeb(createReadStream(file)) as ReadableStream<Uint8Array>;
}

/** Returns whether an error comes from the file system, such as a full disk, and not from a damaged snapshot. */
function isFileError(error: unknown): boolean {
  return error instanceof Error && "syscall" in error;
}
