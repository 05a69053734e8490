/**
 * A cluster's snapshots in an S3 bucket, with the names that talos-backup uses.
 * Source: github.com/siderolabs/talos-backup, 0b3984d: pkg/talos/talos.go, pkg/s3/s3.go, pkg/compression.
 */
import type { PublicKeys } from "../../config/public-keys.ts";
import { Bucket, type BucketAccess, serverOf } from "./bucket.ts";

export interface StoreAccess extends BucketAccess {
  /** Folder of the cluster's snapshots, without a slash at the end. */
  prefix: string;
  /** Public keys of age. */
  publicKey: PublicKeys;
  /** Age of the newest snapshot that causes a warning. */
  maxAgeHours: number;
}

export interface StoredSnapshot {
  name: string;
  /** Time of the snapshot in ISO 8601. */
  time: string;
}

export class Store {
  readonly access: StoreAccess;
  readonly bucket: Bucket;

  constructor(access: StoreAccess) {
    this.access = access;
    this.bucket = new Bucket(access);
  }

  /** `s3://backups/etcd/luna/` */
  get location(): string {
    return this.bucket.locationOf(this.keyOf(""));
  }

  /** Returns the snapshots, oldest first. A copy in `kept/` is only listed if its original was deleted. */
  async list(): Promise<StoredSnapshot[]> {
    const prefix = this.keyOf("");
    const found = (await this.bucket.list(prefix)).flatMap(({ key, time }) => {
      const name = key.slice(prefix.length);
      return /^(kept\/)?[^/]+\.snap(\.zst)?\.age$/.test(name) ? [{ name, time: timeOf(name, time) }] : [];
    });
    const copies = new Set(found.map(({ name }) => `kept/${name}`));
    return found
      .filter(({ name }) => !copies.has(name))
      .sort((a, b) => a.time.localeCompare(b.time) || a.name.localeCompare(b.name));
  }

  upload(name: string, file: string): Promise<void> {
    return this.bucket.upload(this.keyOf(name), file);
  }

  download(name: string, file: string): Promise<void> {
    return this.bucket.download(this.keyOf(name), file);
  }

  keyOf(name: string): string {
    return `${this.access.prefix}/${name}`;
  }
}

/** Returns the store; undefined without settings, or if it belongs to a simulated lab that is not running. */
export function openStore(access: StoreAccess | undefined, isLab?: boolean): Store | undefined {
  return access && serverOf(access.endpoint, isLab) ? new Store(access) : undefined;
}

/** Returns the name of a snapshot from now: `luna-2026-01-31T04:00:00.123Z.snap.age`. */
export function snapshotName(label: string): string {
  return `${label}-${new Date().toISOString()}.snap.age`;
}

/** Prefers the time in the name, because a copy of an old snapshot has a new upload time. */
function timeOf(name: string, uploaded = ""): string {
  const uploadedMs = Date.parse(uploaded) || 0;
  const namedMs = Date.parse(/\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)/.exec(name)?.[0] ?? "");
  // A snapshot from a clock that is ahead must not remain the newest.
  return new Date(namedMs < uploadedMs + 60_000 ? namedMs : uploadedMs).toISOString();
}
