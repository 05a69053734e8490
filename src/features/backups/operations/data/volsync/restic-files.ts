/**
 * Reads the small files of a Restic repository: snapshots and locks. They have their own times, which a copy of the bucket
 * keeps. The format has no other reader in a command.
 * Source: github.com/restic/restic, v0.18.1: doc/design.rst (keys; encryption; compression in version 2).
 */
import { createDecipheriv, scrypt } from "node:crypto";
import { zstdDecompressSync } from "node:zlib";
import { observe } from "../../../../../model/observation.ts";
import { Bucket, type BucketAccess, type BucketObject } from "../../../../../operations/snapshots/bucket.ts";

const [ivBytes, macBytes, keyBytes] = [16, 16, 32];
const parallelReads = 16;

/** The files of a repository never change, and a key takes half a second. */
const known = new Map<string, unknown>();

/**
 * Returns the files in a folder of a repository. A file that is damaged, or that the password does not open, has no content.
 * @throws BucketError if a request fails
 */
export async function readResticFiles<Content>(
  repository: string,
  folder: "snapshots" | "locks",
  password: string,
  access: BucketAccess,
): Promise<(BucketObject & { content?: Content })[]> {
  const bucket = new Bucket(access);
  const cached = async <T>(file: BucketObject, open: (bytes: Buffer) => T | Promise<T>): Promise<T | undefined> => {
    const id = JSON.stringify([file, password]);
    if (known.has(id)) return known.get(id) as T;
    const bytes = await bucket.read(file.key);
    // Only the MAC would tell a wrong key from a damaged file.
    const content = await observe(async () => bytes && open(bytes));
    if (content.isKnown) known.set(id, content.value);
    return known.get(id) as T | undefined;
  };
  const files = await bucket.list(`${repository}/${folder}/`);
  let master: Buffer | undefined;
  for (const file of files.length > 0 ? await bucket.list(`${repository}/keys/`) : [])
    master ??= await cached(file, (bytes) => masterKeyIn(bytes, password));
  const key = master;
  if (!key) return files;
  const open = async (file: BucketObject) => ({
    ...file,
    content: await cached(file, (bytes) => jsonIn(bytes, key) as Content),
  });
  const opened = [];
  while (files.length > 0) opened.push(...(await Promise.all(files.splice(0, parallelReads).map(open))));
  return opened;
}

async function masterKeyIn(file: Buffer, password: string): Promise<Buffer> {
  const { N, r, p, salt, data } = JSON.parse(String(file));
  const own = await new Promise<Buffer>((resolve, reject) =>
    scrypt(password, Buffer.from(salt, "base64"), keyBytes, { N, r, p, maxmem: 2 ** 28 }, (error, key) =>
      error ? reject(error) : resolve(key),
    ),
  );
  return Buffer.from((jsonIn(Buffer.from(data, "base64"), own) as { encrypt: string }).encrypt, "base64");
}

function jsonIn(file: Buffer, key: Buffer): unknown {
  const plain = createDecipheriv("aes-256-ctr", key, file.subarray(0, ivBytes)).update(
    file.subarray(ivBytes, -macBytes),
  );
  return JSON.parse(String(plain[0] === 2 ? zstdDecompressSync(plain.subarray(1)) : plain));
}
