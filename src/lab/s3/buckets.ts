/** The lab's S3 buckets. Every bucket exists, and its objects are files in `buckets/<bucket>` in the lab's folder. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { BucketObject } from "../../operations/snapshots/bucket.ts";
import type { World } from "../world/world.ts";

const folders = new WeakMap<World, string>();

/** @param folder the lab's folder */
export function openBuckets(world: World, folder: string): void {
  folders.set(world, folder);
}

export function bucketOf(world: World, name: string): LabBucket {
  const folder = folders.get(world);
  if (folder === undefined) throw new Error("this world has no buckets; call openBuckets");
  return new LabBucket(folder, name);
}

export class LabBucket {
  private readonly root: string;

  /** @param folder the lab's folder */
  constructor(folder: string, name: string) {
    this.root = below(join(folder, "buckets"), name);
  }

  fileOf(key: string): string {
    return below(this.root, key);
  }

  /** Returns the objects whose key starts with a prefix, sorted by key. */
  list(prefix = ""): BucketObject[] {
    const paths = existsSync(this.root) ? readdirSync(this.root, { recursive: true, encoding: "utf8" }) : [];
    return paths.sort().flatMap((key) => {
      const found = key.startsWith(prefix) ? statSync(this.fileOf(key)) : undefined;
      return found?.isFile() ? [{ key, time: found.mtime.toISOString(), bytes: found.size }] : [];
    });
  }

  read(key: string): Buffer | undefined {
    const file = this.fileOf(key);
    return statSync(file, { throwIfNoEntry: false })?.isFile() ? readFileSync(file) : undefined;
  }

  /** @param time of the upload */
  write(key: string, content: string | Uint8Array, time = new Date()): void {
    const file = this.fileOf(key);
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    writeFileSync(file, content, { mode: 0o600 });
    utimesSync(file, time, time);
  }

  delete(key: string): void {
    rmSync(this.fileOf(key), { force: true });
  }
}

function below(folder: string, path: string): string {
  if (path.split("/").some((part) => /^\.{0,2}$/.test(part))) throw new Error(`the lab cannot store "${path}"`);
  return join(folder, path);
}
