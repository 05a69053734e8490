/**
 * Pauses downstream clusters inside a snapshot of their management cluster. A request after the restore would be too late:
 * it needs the webhook in the pod of Cluster API, whose controllers then already act on machines that no longer exist.
 * Each object keeps its length, so the database stays valid, because only its two meta pages have checksums.
 * Source: github.com/etcd-io/etcd, v3.6: api/mvccpb/kv.proto (`KeyValue`); github.com/etcd-io/bbolt: internal/common
 * (a value is contiguous); github.com/kubernetes/apiextensions-apiserver (custom objects are stored as JSON).
 */

import { createReadStream } from "node:fs";
import { open } from "node:fs/promises";
import type { PauseCause } from "../../../model/reported-status.ts";
import { hashOf } from "../../../operations/snapshots/snapshot-file.ts";
import { type ClusterObject, isDownstream, pauseAnnotation } from "./pause.ts";

const keyPrefix = "/registry/cluster.x-k8s.io/clusters/";
const hashBytes = 32;
/** Enough for the key, three numbers and the length of the value. */
const headBytes = 1024;
/** Limit of etcd. */
const largestValue = 2 ** 24;
/** Tags of `create_revision`, `mod_revision`, `version` and `value`. Keys have no such first byte. */
const tags = [0x10, 0x18, 0x20, 0x2a];

/** Changes a decrypted snapshot, with all revisions of each `Cluster`, and renews its checksum. */
export async function pauseInSnapshot(path: string): Promise<void> {
  const offsets = await offsetsOfKeys(path);
  if (offsets.length === 0) return;
  const file = await open(path, "r+");
  const read = async (position: number, length: number): Promise<Buffer> => {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, position);
    return buffer.subarray(0, bytesRead);
  };
  try {
    for (const offset of offsets) {
      const value = valueAfterKey(await read(offset, headBytes));
      const changed = value && paused(await read(offset + value.start, value.length));
      if (changed) await file.write(changed, 0, changed.length, offset + value.start);
    }
    const end = (await file.stat()).size - hashBytes;
    await file.write(await hashOf(path, end), 0, hashBytes, end);
  } finally {
    await file.close();
  }
}

async function offsetsOfKeys(path: string): Promise<number[]> {
  const offsets: number[] = [];
  let [tail, start] = [Buffer.alloc(0), 0];
  for await (const chunk of createReadStream(path)) {
    const part = Buffer.concat([tail, chunk]);
    for (let at = part.indexOf(keyPrefix); at >= 0; at = part.indexOf(keyPrefix, at + 1)) offsets.push(start + at);
    tail = part.subarray(1 - keyPrefix.length);
    start += part.length - tail.length;
  }
  return offsets;
}

/** Returns undefined if the text of the key is part of something else, such as an event. */
function valueAfterKey(head: Buffer): { start: number; length: number } | undefined {
  let at = /^[a-z0-9./-]*/.exec(head.toString("latin1"))?.[0].length ?? 0;
  let number = 0;
  for (const tag of tags) {
    if (head[at++] !== tag) return undefined;
    number = 0;
    for (let factor = 1, byte = 0x80; byte >= 0x80; factor *= 0x80) {
      byte = head[at++] ?? 0;
      number += (byte % 0x80) * factor;
    }
  }
  return number <= largestValue ? { start: at, length: number } : undefined;
}

/** Returns undefined for an object that must not or cannot be changed. The restore then checks it afterwards. */
function paused(value: Buffer): Buffer | undefined {
  try {
    const cluster: ClusterObject = JSON.parse(value.toString());
    const { metadata, spec } = cluster;
    const isUsers = spec.paused && !metadata.annotations?.[pauseAnnotation];
    if (!isDownstream(cluster) || isUsers) return undefined;
    spec.paused = true;
    metadata.annotations = { ...metadata.annotations, [pauseAnnotation]: "management-restore" satisfies PauseCause };
    // This makes room. Only controllers write the status, and they need no record of that.
    metadata.managedFields = metadata.managedFields?.filter(({ subresource }) => subresource !== "status");
    const text = Buffer.from(JSON.stringify(cluster));
    return text.length > value.length
      ? undefined
      : Buffer.concat([text, Buffer.alloc(value.length - text.length, " ")]);
  } catch {
    // A free page can have the remains of an object.
    return undefined;
  }
}
