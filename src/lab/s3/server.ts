/**
 * The S3 API of the lab's buckets. It checks no signature, and requires checksums like a bucket with Object Lock.
 * Source: Amazon S3 API Reference: ListObjectsV2, GetObject, PutObject, CopyObject, DeleteObject.
 */
import { createHash } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { buffer } from "node:stream/consumers";
import { messageOf } from "../../model/message.ts";
import { type LoopbackServer, serveHttp } from "../loopback.ts";
import type { World } from "../world/world.ts";
import { bucketOf, type LabBucket } from "./buckets.ts";

type Reply = [status: number, body: string | Buffer];

const pageSize = 1000;

/** Faults and counters see the provider `s3`, the operations `list`, `get`, `put` and `delete`, and the key. */
export function serveBuckets(world: World): Promise<LoopbackServer> {
  return serveHttp(async (request, response) => {
    const [status, body] = await answer(world, request).catch((error) => failure(503, messageOf(error)));
    response.writeHead(status).end(body);
  });
}

async function answer(world: World, request: IncomingMessage): Promise<Reply> {
  const { pathname, searchParams } = new URL(request.url ?? "", "http://lab");
  const [, name = "", ...path] = pathname.split("/").map(decodeURIComponent);
  const key = path.join("/");
  const operation = key ? String(request.method).toLowerCase() : "list";
  const call = { provider: "s3", operation, token: "", subject: key || (searchParams.get("prefix") ?? "") };
  const bucket = bucketOf(world, name);
  const source = request.headers["x-amz-copy-source"]?.toString().slice(`/${name}/`.length);
  const content = source ? bucket.read(decodeURIComponent(source)) : await buffer(request);
  await world.enter(call);
  if (!content) return failure(404, "NoSuchKey");
  if (operation === "put" && !source) {
    const digest = request.headers["content-md5"];
    if (digest !== createHash("md5").update(content).digest("base64"))
      return failure(400, digest ? "BadDigest" : "InvalidRequest");
  }
  let body: string | Buffer | undefined = "";
  if (operation === "list") body = listing(bucket, searchParams);
  else if (operation === "put") bucket.write(key, content);
  else if (operation === "delete") bucket.delete(key);
  else body = bucket.read(key);
  await world.leave(call);
  return body === undefined ? failure(404, "NoSuchKey") : [200, body];
}

function listing(bucket: LabBucket, query: URLSearchParams): string {
  const prefix = query.get("prefix") ?? "";
  const entries = new Set(
    bucket.list(prefix).map(({ key, time, bytes }) => {
      const slash = query.has("delimiter") ? key.indexOf("/", prefix.length) : -1;
      if (slash >= 0) return `<CommonPrefixes>${element("Prefix", key.slice(0, slash + 1))}</CommonPrefixes>`;
      return `<Contents>${element("Key", key)}${element("LastModified", time)}${element("Size", bytes)}</Contents>`;
    }),
  );
  const start = Number(query.get("continuation-token"));
  const end = start + pageSize;
  const next = end < entries.size ? element("NextContinuationToken", end) : "";
  return `<ListBucketResult>${[...entries].slice(start, end).join("")}${next}</ListBucketResult>`;
}

function failure(status: number, code: string): Reply {
  return [status, `<Error>${element("Code", code)}</Error>`];
}

/** As in `encoding/xml`, which servers in Go use. */
const escapes: Record<string, string> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&#34;",
  "'": "&#39;",
  "\t": "&#x9;",
  "\n": "&#xA;",
  "\r": "&#xD;",
};

function element(name: string, value: string | number): string {
  return `<${name}>${String(value).replace(/./gs, (character) => escapes[character] ?? character)}</${name}>`;
}
