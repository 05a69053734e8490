/**
 * Restic's files for keys and snapshots, without valid MACs.
 * Source: github.com/restic/restic, v0.18.1: doc/design.rst.
 */
import { createCipheriv, createHash, randomBytes, scryptSync } from "node:crypto";
import { zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { annotated } from "../../model/annotated.ts";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";

interface Snapshot {
  atMs: number;
  files: Record<string, string>;
}

const keyAnnotation = "lab/restic-key";
const derivation = { N: 2, r: 1, p: 1 };
const salt = Buffer.from("lab");

/** Derives the key from a Secret's password, before the lab replaces that with a digest. */
export function withResticKey(object: KubernetesObject): KubernetesObject {
  const password = (object.stringData as Yaml | undefined)?.RESTIC_PASSWORD;
  if (typeof password !== "string" || !object.metadata.annotations?.["orrery/repository"]) return object;
  return annotated(object, { [keyAnnotation]: scryptSync(password, salt, 32, derivation).toString("hex") });
}

export function masterKey(passwordDigest: string): Buffer {
  return createHash("sha256").update(passwordDigest).digest();
}

/** Returns the file that gives the master key to those who know the password; undefined for a Secret of an earlier lab. */
export function keyFile({ metadata }: KubernetesObject, master: Buffer): string | undefined {
  const own = metadata.annotations?.[keyAnnotation];
  if (!own) return undefined;
  const data = seal(Buffer.from(JSON.stringify({ encrypt: master.toString("base64") })), Buffer.from(own, "hex"));
  return JSON.stringify({ kdf: "scrypt", ...derivation, salt: salt.toString("base64"), data: data.toString("base64") });
}

/** @param parent files of the snapshot before it */
export function sealSnapshot(
  snapshot: Snapshot,
  parent: Snapshot["files"],
  key: Buffer,
): { id: string; content: Buffer } {
  const [time, paths] = [new Date(snapshot.atMs).toISOString(), Object.keys(snapshot.files)];
  const summary = {
    backup_start: time,
    backup_end: time,
    files_changed: paths.filter((path) => path in parent && parent[path] !== snapshot.files[path]).length,
    files_unmodified: paths.filter((path) => parent[path] === snapshot.files[path]).length,
    total_files_processed: paths.length,
    total_bytes_processed: Buffer.byteLength(Object.values(snapshot.files).join("")),
  };
  const content = seal(
    Buffer.concat([Buffer.of(2), zstdCompressSync(JSON.stringify({ time, summary, ...snapshot }))]),
    key,
  );
  return { id: createHash("sha256").update(content).digest("hex"), content };
}

/** Returns undefined for a damaged file. Earlier labs wrote plain JSON. */
export function openSnapshot(
  path: string,
  file: Buffer | undefined,
  key: Buffer,
): (Snapshot & { id: string }) | undefined {
  if (!file) return undefined;
  try {
    if (String(file).startsWith('{"id":')) return JSON.parse(String(file));
    const plain = createCipheriv("aes-256-ctr", key, file.subarray(0, 16)).update(file.subarray(16, -16));
    return { ...JSON.parse(String(zstdDecompressSync(plain.subarray(1)))), id: path.slice(path.lastIndexOf("/") + 1) };
  } catch {
    return undefined;
  }
}

function seal(plain: Buffer, key: Buffer): Buffer {
  const iv = randomBytes(16);
  return Buffer.concat([iv, createCipheriv("aes-256-ctr", key, iv).update(plain), Buffer.alloc(16)]);
}
