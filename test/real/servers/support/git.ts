/** A Git repository on loopback. It uses HTTP, because Flux does not support the protocol of Git's daemon. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { createGunzip } from "node:zlib";
import { writeAtomically } from "../../../../machines/tools/write-atomically.ts";
import type { Servers } from "../servers.ts";

/** Serves the folder as a Git repository. Returns its URL. */
export async function serveGit(servers: Servers, folder: string): Promise<string> {
  servers.run(["git", "init", "--initial-branch=main", folder]);
  const server = createServer(answerGit(servers, folder));
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/clusters.git`;
}

/** Serves a repository to Git clients that only read it. */
export function answerGit(servers: Servers, folder: string): RequestListener {
  return (request, response) => {
    const isListing = request.method === "GET";
    response.setHeader("Content-Type", `application/x-git-upload-pack-${isListing ? "advertisement" : "result"}`);
    if (isListing) response.write("001e# service=git-upload-pack\n0000");
    const args = ["upload-pack", "--stateless-rpc", ...(isListing ? ["--advertise-refs"] : []), folder];
    const git = spawn("git", args, { env: servers.env });
    (request.headers["content-encoding"] === "gzip" ? request.pipe(createGunzip()) : request).pipe(git.stdin);
    git.stdout.pipe(response);
  };
}

/** Commits all changes, and returns the revision. */
export function commit(servers: Servers, folder: string): string {
  const git = (line: string) => servers.run(["git", "-C", folder, ...line.split(" ")]);
  git("add --all");
  git("-c user.name=test -c user.email=test@example.net commit --allow-empty -m change");
  return git("rev-parse HEAD");
}

/** Replaces the folder `clusters` with rendered files, and commits them. */
export function commitOnly(servers: Servers, folder: string, files: Record<string, string>): string {
  rmSync(join(folder, "clusters"), { recursive: true, force: true });
  for (const [path, text] of Object.entries(files)) writeAtomically(join(folder, path), text);
  return commit(servers, folder);
}
