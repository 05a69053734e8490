/**
 * A cluster's snapshots in an S3 bucket, with the names that talos-backup uses.
 * Source: github.com/siderolabs/talos-backup, 0b3984d: pkg/talos/talos.go, pkg/s3/s3.go, pkg/compression.
 */
import { openAsBlob } from "node:fs";
import { pipeline } from "node:stream/promises";
import { AwsClient } from "aws4fetch";
import { messageOf } from "../../facts/message.ts";
import { fileStream } from "../../machines/tools/file-stream.js";
import { useSystemNetwork } from "../../machines/tools/system-network.js";

export interface StoreAccess {
  endpoint: string;
  region: string;
  bucket: string;
  /** Folder of the cluster's snapshots, without a slash at the end. */
  prefix: string;
  accessKeyId: string;
  /** Secret. */
  secretAccessKey: string;
  /** Public key of age. */
  publicKey: string;
  /** Age of the newest snapshot that causes a warning. */
  maxAgeHours: number;
}

export interface StoredSnapshot {
  name: string;
  /** Time of the snapshot in ISO 8601. */
  time: string;
}

const listMs = 10_000;
const transferMs = 1_800_000;

export class Store {
  readonly access: StoreAccess;

  constructor(access: StoreAccess) {
    this.access = access;
  }

  /** `s3://backups/etcd/luna/` */
  get location(): string {
    return `s3://${this.access.bucket}/${this.access.prefix}/`;
  }

  /** Returns the snapshots, oldest first. */
  async list(): Promise<StoredSnapshot[]> {
    const prefix = `${this.access.prefix}/`;
    const found: StoredSnapshot[] = [];
    let token: string | undefined;
    do {
      const query = new URLSearchParams({ "list-type": "2", prefix, ...(token && { "continuation-token": token }) });
      const page = await (await this.request(`list ${this.location}`, `?${query}`, listMs)).text();
      if (!page.includes("<ListBucketResult")) throw new Error(`${this.access.endpoint} is not an S3 endpoint`);
      for (const entry of page.split("<Contents>").slice(1)) {
        const name = element(entry, "Key")?.slice(prefix.length) ?? "";
        if (!/^[^/]+\.snap(\.zst)?\.age$/.test(name)) continue;
        found.push({ name, time: timeOf(name, element(entry, "LastModified")) });
      }
      token = element(page, "NextContinuationToken");
    } while (token);
    return found.sort((a, b) => a.time.localeCompare(b.time) || a.name.localeCompare(b.name));
  }

  /** S3 only shows an object after its upload is complete. */
  async upload(name: string, file: string): Promise<void> {
    const init = { method: "PUT", body: await openAsBlob(file) };
    await this.request(`upload ${this.location}${name}`, this.pathOf(name), transferMs, init);
  }

  async download(name: string, file: string): Promise<void> {
    const action = `download ${this.location}${name}`;
    const { body } = await this.request(action, this.pathOf(name), transferMs);
    await pipeline(body ?? [], fileStream(file)).catch((error: unknown) => {
      throw new Error(`cannot ${action}: ${messageOf(error)}`);
    });
  }

  private pathOf(name: string): string {
    return `/${`${this.access.prefix}/${name}`.split("/").map(encodeURIComponent).join("/")}`;
  }

  private async request(action: string, path: string, timeoutMs: number, init: RequestInit = {}): Promise<Response> {
    const { endpoint, bucket, region, accessKeyId, secretAccessKey } = this.access;
    const client = new AwsClient({ accessKeyId, secretAccessKey, region, service: "s3", retries: 2 });
    const url = `${endpoint.replace(/\/+$/, "")}/${bucket}${path}`;
    useSystemNetwork(url);
    const response = await client.fetch(url, { ...init, signal: AbortSignal.timeout(timeoutMs) }).catch((error) => {
      throw new Error(`cannot ${action} at ${endpoint}: ${messageOf(error.cause ?? error)}`);
    });
    if (response.ok) return response;
    const code = element(await response.text(), "Code") ?? `status ${response.status}`;
    throw new Error(`cannot ${action} at ${endpoint}: ${code}`);
  }
}

/** Returns the store; undefined without settings. Runs in the lab only use a store on this machine. */
export function openStore(access: StoreAccess | undefined, isLab = "ORRERY_LAB" in process.env): Store | undefined {
  if (!access || (isLab && new URL(access.endpoint).hostname !== "127.0.0.1")) return undefined;
  return new Store(access);
}

/** Returns the name of a snapshot from now: `luna-2026-01-31T04:00:00.123Z.snap.age`. */
export function snapshotName(label: string): string {
  return `${label}-${new Date().toISOString()}.snap.age`;
}

/** Returns whether the scheduled job has uploaded a snapshot. Its names have no milliseconds. */
export function isScheduled({ name }: StoredSnapshot): boolean {
  return /:\d\d(Z|[+-]\d\d:\d\d)\.snap/.test(name);
}

/** Prefers the time in the name, because a copy of an old snapshot has a new upload time. */
function timeOf(name: string, uploaded = ""): string {
  const uploadedMs = Date.parse(uploaded) || 0;
  const namedMs = Date.parse(/\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)/.exec(name)?.[0] ?? "");
  // A snapshot from a clock that is ahead must not remain the newest.
  return new Date(namedMs < uploadedMs + 60_000 ? namedMs : uploadedMs).toISOString();
}

function element(xml: string, name: string): string | undefined {
  return new RegExp(`<${name}>([^<]*)<`).exec(xml)?.[1]?.replaceAll("&amp;", "&");
}
