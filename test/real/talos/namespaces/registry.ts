/** Serves the images of images.ts in place of all registries. Source: opencontainers/distribution-spec, spec.md. */
import { once } from "node:events";
import { createReadStream, statSync } from "node:fs";
import { createServer } from "node:http";
import { join, matchesGlob } from "node:path";
import { pipeline } from "node:stream";
import { type Images, manifestType } from "./images.ts";

export async function serveImages(url: URL, blobs: string, images: Images): Promise<void> {
  const server = createServer((request, response) => {
    const [, name, kind, reference = ""] = /^\/v2\/(.+)\/(manifests|blobs)\/([\w.:-]+)/.exec(request.url ?? "") ?? [];
    const tagged = Object.entries(images).find(([pattern]) => matchesGlob(`${name}:${reference}`, pattern))?.[1];
    const digest = reference.startsWith("sha256:") ? reference : tagged;
    const size = digest && statSync(join(blobs, digest), { throwIfNoEntry: false })?.size;
    if (!size) return void response.writeHead(404).end();
    const type = kind === "manifests" ? manifestType : "application/octet-stream";
    response.writeHead(200, { "content-type": type, "content-length": size, "docker-content-digest": digest });
    if (request.method === "HEAD") return void response.end();
    // A node that powers off drops the connection.
    pipeline(createReadStream(join(blobs, digest), { highWaterMark: 2 ** 20 }), response, () => {});
  });
  await once(server.listen(Number(url.port), url.hostname), "listening");
}
