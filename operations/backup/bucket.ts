/** Objects in an S3 bucket. */
import { openAsBlob } from "node:fs";
import { pipeline } from "node:stream/promises";
import { AwsClient } from "aws4fetch";
import { messageOf } from "../../facts/message.ts";
import { fileStream } from "../../machines/tools/file-stream.js";
import { useSystemNetwork } from "../../machines/tools/system-network.js";

export interface BucketAccess {
  endpoint: string;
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

const requestMs = 10_000;
const transferMs = 1_800_000;

/** All methods throw a {@link BucketError} if a request fails. */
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
    return (await this.entries("Contents", { prefix })).map((entry) => ({
      key: element(entry, "Key") ?? "",
      time: new Date(Date.parse(element(entry, "LastModified") ?? "") || 0).toISOString(),
      bytes: Number(element(entry, "Size") ?? 0),
    }));
  }

  /** Returns the sorted paths of the folders in a folder, without a slash at the end. Some servers keep empty folders. */
  async folders(folder: string): Promise<string[]> {
    const entries = await this.entries("CommonPrefixes", { prefix: folder.replace(/([^/])$/, "$1/"), delimiter: "/" });
    return [...new Set(entries.flatMap((entry) => element(entry, "Prefix")?.replace(/\/$/, "") ?? []))].sort();
  }

  /** Returns a small object; undefined only if the bucket exists and does not have it. */
  async read(key: string): Promise<Buffer | undefined> {
    try {
      return Buffer.from(await this.request("download", key, { timeoutMs: 6 * requestMs }, (got) => got.arrayBuffer()));
    } catch (error) {
      if (error instanceof BucketError && error.code === "NoSuchKey") return undefined;
      throw error;
    }
  }

  /** Writes a small object. */
  async write(key: string, content: string | Uint8Array): Promise<void> {
    await this.request("upload", key, { method: "PUT", body: Buffer.from(content), timeoutMs: 6 * requestMs }, textOf);
  }

  /** S3 only shows an object after its upload is complete. */
  async upload(key: string, file: string): Promise<void> {
    // If it may follow a redirect, `fetch` keeps a copy of the whole body in memory.
    const init = { method: "PUT", body: await openAsBlob(file), redirect: "error", window: null } as const;
    await this.request("upload", key, { ...init, timeoutMs: transferMs }, textOf);
  }

  /** The server copies the object. It can report a failure with the status 200. */
  async copy(source: string, key: string): Promise<void> {
    const headers = { "x-amz-copy-source": pathOf(`${this.access.bucket}/${source}`) };
    await this.request("create", key, { method: "PUT", headers, timeoutMs: transferMs }, async (response) => {
      const code = element(await response.text(), "Code");
      if (code) throw new Error(code);
    });
  }

  download(key: string, file: string): Promise<void> {
    const save = ({ body }: Response) => pipeline(body ?? [], fileStream(file));
    return this.request("download", key, { timeoutMs: transferMs }, save);
  }

  /** Also succeeds if the object does not exist. */
  async delete(key: string): Promise<void> {
    await this.request("delete", key, { method: "DELETE" }, textOf);
  }

  private async entries(name: string, filter: { prefix: string; delimiter?: string }): Promise<string[]> {
    const found: string[] = [];
    let token: string | undefined;
    do {
      const query = new URLSearchParams({ "list-type": "2", ...filter, ...(token && { "continuation-token": token }) });
      const page = await this.request("list", filter.prefix, { query }, textOf);
      if (!page.includes("<ListBucketResult")) throw new BucketError(`${this.access.endpoint} is not an S3 endpoint`);
      found.push(...page.split(`<${name}>`).slice(1));
      token = element(page, "NextContinuationToken");
    } while (token);
    return found;
  }

  private async request<T>(
    verb: string,
    key: string,
    { query, timeoutMs = requestMs, ...init }: RequestInit & { query?: URLSearchParams; timeoutMs?: number },
    read: (response: Response) => Promise<T>,
  ): Promise<T> {
    const { endpoint, bucket, region, accessKeyId, secretAccessKey } = this.access;
    const failed = `cannot ${verb} ${this.locationOf(key)} at ${endpoint}`;
    const server = serverOf(endpoint);
    if (!server) throw new BucketError(`${failed}: the lab is not running`);
    const path = query ? `?${query}` : pathOf(key);
    const url = `${server.replace(/\/+$/, "")}/${bucket}${path}`;
    useSystemNetwork(url);
    const client = new AwsClient({ accessKeyId, secretAccessKey, region, service: "s3", retries: 2 });
    const broken = (error: Error): never => {
      throw new BucketError(`${failed}: ${messageOf(error.cause ?? error)}`);
    };
    const signal = AbortSignal.timeout(timeoutMs);
    const send = (): Promise<Response> => client.fetch(url, { ...init, signal });
    // A server can close an idle connection just as it is used again. All requests can be repeated.
    const response = await send().catch(send).catch(send).catch(broken);
    if (response.ok) return read(response).catch(broken);
    const code = element(await response.text().catch(broken), "Code");
    throw new BucketError(`${failed}: ${code ?? `status ${response.status}`}`, response.status, code);
  }
}

/** Returns the server for an endpoint. The lab replaces all that are not on this machine; undefined if it is closed. */
export function serverOf(endpoint: string, isLab = "ORRERY_LAB" in process.env): string | undefined {
  return isLab && new URL(endpoint).hostname !== "127.0.0.1" ? process.env.ORRERY_LAB_BUCKETS : endpoint;
}

function pathOf(key: string): string {
  return `/${key.split("/").map(encodeURIComponent).join("/")}`;
}

function textOf(response: Response): Promise<string> {
  return response.text();
}

function element(xml: string, name: string): string | undefined {
  return new RegExp(`<${name}>([^<]*)<`).exec(xml)?.[1]?.replaceAll("&amp;", "&");
}
