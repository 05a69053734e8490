/** A small S3 client that lists, reads, writes and deletes the objects in a bucket. */

import { createHash } from "node:crypto";
import { openAsBlob } from "node:fs";
import { pipeline } from "node:stream/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { AwsClient } from "aws4fetch";
import pRetry from "p-retry";
import { messageOf } from "../../model/message.ts";
import { bestEffort } from "../../model/observation.ts";
import { fileStream } from "../../setup/network/file-stream.ts";
import { useSystemNetwork } from "../../setup/network/system-network.ts";
import { fetchTrusting } from "./authority.ts";
import { isRehearsal, rehearsalText } from "./rehearsal.ts";
import { errorCodeIn, type ListingPage, pageIn } from "./s3-xml.ts";

export interface BucketAccess {
  endpoint: string;
  /** CA certificate in PEM. @default those that this machine trusts */
  authority?: string;
  /** True if uploads need checksums. @default false */
  objectLock?: boolean;
  region: string;
  bucket: string;
  accessKeyId: string;
  /** Secret. */
  secretAccessKey: string;
}

export interface BucketObject {
  /** Whole key, including the prefix. */
  key: string;
  /** Time of the upload in ISO 8601. */
  time: string;
  bytes: number;
}

export class BucketError extends Error {
  /** HTTP status; undefined without a response. */
  readonly status: number | undefined;
  /** Error code of S3, such as `NoSuchBucket`. */
  readonly code: string | undefined;

  constructor(message: string, status?: number, code?: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

interface Call {
  method?: string;
  headers?: Record<string, string>;
  body?: Blob;
  query?: URLSearchParams;
  timeoutMs?: number;
}

const attempts = 3;
const requestMs = 10_000;
const transferMs = 1_800_000;

/** Client for one S3 bucket. All methods throw a {@link BucketError} if a request fails. */
export class Bucket {
  private readonly access: BucketAccess;

  constructor(access: BucketAccess) {
    this.access = access;
  }

  /** `s3://backups/<key>` */
  locationOf(key: string): string {
    return `s3://${this.access.bucket}/${key}`;
  }

  /** Returns all objects whose key starts with a prefix. */
  async list(prefix: string): Promise<BucketObject[]> {
    const objects = (await this.pages({ prefix })).flatMap(({ Contents = [] }) => Contents);
    return objects.map(({ Key = "", LastModified = "", Size = 0 }) => ({
      key: Key,
      time: new Date(Date.parse(LastModified) || 0).toISOString(),
      bytes: Number(Size),
    }));
  }

  /** Returns the sorted paths of the folders in a folder, without a slash at the end. Some servers keep empty folders. */
  async folders(folder: string): Promise<string[]> {
    const pages = await this.pages({ prefix: folder.replace(/([^/])$/, "$1/"), delimiter: "/" });
    const entries = pages.flatMap(({ CommonPrefixes = [] }) => CommonPrefixes);
    return [...new Set(entries.flatMap(({ Prefix }) => Prefix?.replace(/\/$/, "") ?? []))].sort();
  }

  /**
   * Returns a small object; undefined only if the bucket exists and does not have it.
   * @param bytes of its beginning that are needed. @default all
   */
  async read(key: string, bytes?: number): Promise<Buffer | undefined> {
    const call = { timeoutMs: 6 * requestMs, headers: bytes ? { range: `bytes=0-${bytes - 1}` } : undefined };
    try {
      return Buffer.from(await this.request("download", key, call, (got) => got.arrayBuffer()));
    } catch (error) {
      if (error instanceof BucketError && error.code === "NoSuchKey") return undefined;
      throw error;
    }
  }

  /** Writes a small object. */
  async write(key: string, content: string | Uint8Array): Promise<void> {
    await this.put(key, new Blob([Buffer.from(content)]), 6 * requestMs);
  }

  /** S3 only shows an object after its upload is complete. */
  async upload(key: string, file: string): Promise<void> {
    await this.put(key, await openAsBlob(file), transferMs);
  }

  /** The server copies the object. It can report a failure with the status 200. */
  async copy(source: string, key: string): Promise<void> {
    const headers = { "x-amz-copy-source": pathOf(`${this.access.bucket}/${source}`) };
    await this.request("create", key, { method: "PUT", headers, timeoutMs: transferMs }, async (response) => {
      const code = await errorCodeIn(await response.text());
      if (code) throw new Error(code);
    });
  }

  download(key: string, file: string): Promise<void> {
    const save = ({ body }: Response) => pipeline(body ?? [], fileStream(file));
    return this.request("download", key, { timeoutMs: transferMs }, save);
  }

  /**
   * Also succeeds if the object does not exist. Does nothing in a rehearsal (a trial recovery that uses production's
   * bucket).
   */
  async delete(key: string): Promise<void> {
    if (isRehearsal()) return;
    await this.request("delete", key, { method: "DELETE" }, textOf);
  }

  /** Uploads with a checksum, which Object Lock requires. MD5 is the algorithm that all services accept. */
  private async put(key: string, body: Blob, timeoutMs: number): Promise<void> {
    const hash = createHash("md5");
    for await (const chunk of body.stream()) hash.update(chunk);
    const headers = { "content-md5": hash.digest("base64") };
    await this.request("upload", key, { method: "PUT", headers, body, timeoutMs }, textOf);
  }

  private async pages(filter: { prefix: string; delimiter?: string }): Promise<ListingPage[]> {
    const found: ListingPage[] = [];
    let token: string | undefined;
    do {
      const query = new URLSearchParams({ "list-type": "2", ...filter, ...(token && { "continuation-token": token }) });
      const page = await pageIn(await this.request("list", filter.prefix, { query }, textOf));
      if (!page) throw new BucketError(`${this.access.endpoint} is not an S3 endpoint`);
      found.push(page);
      token = page.NextContinuationToken;
    } while (token);
    return found;
  }

  private async request<T>(
    verb: string,
    key: string,
    { method = "GET", headers, body, query, timeoutMs = requestMs }: Call,
    read: (response: Response) => Promise<T>,
  ): Promise<T> {
    const { endpoint, authority, bucket, region, accessKeyId, secretAccessKey } = this.access;
    const failed = `cannot ${verb} ${this.locationOf(key)} at ${endpoint}`;
    if (method !== "GET" && isRehearsal()) throw new BucketError(`${failed}: ${rehearsalText}`);
    const server = serverOf(endpoint);
    if (!server) throw new BucketError(`${failed}: the lab is not running`);
    const path = query ? `?${query}` : pathOf(key);
    const url = `${server.replace(/\/+$/, "")}/${bucket}${path}`;
    useSystemNetwork(url);
    const client = new AwsClient({ accessKeyId, secretAccessKey, region, service: "s3" });
    const broken = (error: Error): never => {
      const cause = (error.cause ?? error) as NodeJS.ErrnoException;
      const isUntrusted = /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY)|CERT_SIGNATURE/.test(String(cause.code));
      const hint = isUntrusted ? "; set backup.authority to the CA certificate of this server" : "";
      throw new BucketError(`${failed}: ${messageOf(cause).replace(/; if the root CA.*/, "")}${hint}`);
    };
    const signal = AbortSignal.timeout(timeoutMs);
    const response = await repeated(async () => {
      const signed = await client.sign(url, { method, headers });
      if (authority && url.startsWith("https:")) return fetchTrusting(authority, signed, body, signal);
      // If it may follow a redirect, `fetch` keeps a copy of the whole body in memory.
      const upload = body && ({ body, redirect: "error", window: null } as const);
      return fetch(signed.url, { method, headers: signed.headers, signal, ...upload });
    }).catch(broken);
    if (response.ok) return read(response).catch(broken);
    const code = await errorCodeIn(await response.text().catch(broken));
    throw new BucketError(`${failed}: ${code ?? `status ${response.status}`}`, response.status, code);
  }
}

/**
 * Returns the server for an endpoint. In Orrery's simulated lab, the lab's server replaces every endpoint that is not
 * on this machine; the result is undefined if the lab is not running.
 */
export function serverOf(endpoint: string, isLab = "ORRERY_LAB" in process.env): string | undefined {
  return isLab && new URL(endpoint).hostname !== "127.0.0.1" ? process.env.ORRERY_LAB_BUCKETS : endpoint;
}

/**
 * Retries a request, because a server can be busy, or close an idle connection just as it is reused. All requests of
 * this client are idempotent.
 */
function repeated(send: () => Promise<Response>): Promise<Response> {
  const sendOnce = async (attempt: number): Promise<Response> => {
    const response = await send();
    if (attempt === attempts || (response.status < 500 && response.status !== 429)) return response;
    if (response.body) await bestEffort(response.body.cancel());
    throw new Error(`status ${response.status}`);
  };
  return pRetry(sendOnce, {
    retries: attempts - 1,
    minTimeout: 0,
    shouldRetry: ({ attemptNumber }) => sleep(Math.random() * 50 * attemptNumber, true),
  });
}

function pathOf(key: string): string {
  return `/${key.split("/").map(encodeURIComponent).join("/")}`;
}

function textOf(response: Response): Promise<string> {
  return response.text();
}
