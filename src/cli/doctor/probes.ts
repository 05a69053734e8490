/** The requests that the doctor sends to other systems than the API of Proxmox VE. None of them changes anything. */
import { Resolver } from "node:dns/promises";
import { mkdtempSync, rmSync } from "node:fs";
import { isIP } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, rootCertificates } from "node:tls";
import { Bucket, type BucketAccess, BucketError } from "../../operations/snapshots/bucket.ts";
import { gitInClone } from "../../util/git.ts";
import { type Answer, probePort } from "./addresses.ts";

/** A resolver answers `failed` if it forwards the question to a server that is down. */
type Reply = "found" | "unknown" | "failed" | "silent";

interface Repository {
  url: string;
  revision: string;
  username?: string;
}

export interface Probes {
  /** @param port @default that of Talos' API */
  port(address: string, port?: number): Promise<Answer>;
  /** @param server undefined for those of this machine */
  ask(server: string | undefined, name: string, type: "A" | "SOA"): Promise<Reply>;
  /** Returns why a pod would reject the certificate of a server; undefined if it would not, or without a connection. */
  certificate(url: string, authority: string | undefined): Promise<string | undefined>;
  /** Returns the paths of all files. @throws Error with the reason of Git */
  files(repository: Repository): Promise<string[]>;
  /** Returns an object in one of the folders that an access key can read; undefined if it finds none. */
  readableObject(access: BucketAccess, folders: readonly string[]): Promise<string | undefined>;
}

export const realProbes: Probes = { port: probePort, ask, certificate, files, readableObject };

async function ask(server: string | undefined, name: string, type: "A" | "SOA"): Promise<Reply> {
  const resolver = new Resolver({ timeout: 5_000, tries: 1 });
  if (server) resolver.setServers([server]);
  try {
    await resolver.resolve(name, type);
    return "found";
  } catch (reason) {
    const { code } = reason as NodeJS.ErrnoException;
    // A host can have only an IPv6 address, but every zone has an SOA record.
    if (code === "ENODATA") return type === "A" ? "found" : "unknown";
    return code === "ENOTFOUND" ? "unknown" : code === "ESERVFAIL" ? "failed" : "silent";
  }
}

function certificate(url: string, authority: string | undefined): Promise<string | undefined> {
  const { hostname, port } = new URL(url);
  const host = hostname.replace(/^\[|\]$/g, "");
  // Use only the public CAs and the given one, because pods don't trust the CAs that were added to this machine.
  const trust = { ca: [...rootCertificates, ...(authority ? [authority] : [])], rejectUnauthorized: false };
  return new Promise((resolve) => {
    const name = isIP(host) ? {} : { servername: host };
    const socket = connect({ host, port: Number(port || 443), timeout: 5_000, ...name, ...trust });
    const end = (problem?: string) => {
      socket.destroy();
      resolve(problem);
    };
    socket.on("secureConnect", () => end(socket.authorized ? undefined : String(socket.authorizationError)));
    socket.on("timeout", () => end());
    socket.on("error", () => end());
  });
}

async function files({ url, revision, username }: Repository): Promise<string[]> {
  const cwd = mkdtempSync(join(tmpdir(), "orrery-doctor-"));
  const env: NodeJS.ProcessEnv = {};
  const git = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await gitInClone(cwd, args, { env });
    if (code === 0) return stdout;
    throw new Error((stderr.trim() || `git ended with ${code}`).replace(/^fatal: /, "").split("\n")[0]);
  };
  try {
    await git("init", "--quiet");
    const { GIT_SSH_COMMAND, GIT_SSH } = process.env;
    const ownSsh = GIT_SSH_COMMAND || GIT_SSH || (await git("config", "--default=", "core.sshCommand")).trim();
    if (!ownSsh) env.GIT_SSH_COMMAND = "ssh -o BatchMode=yes";
    // Without a user name, Argo CD has no credentials either.
    const login = username ? [] : ["-c", "credential.helper="];
    await git(...login, "fetch", "--quiet", "--depth=1", "--", url, revision);
    return (await git("ls-tree", "-r", "-z", "--name-only", "FETCH_HEAD")).split("\0").filter(Boolean);
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

/** Reads objects that exist, because S3 can report a missing object without checking the permission. */
async function readableObject(access: BucketAccess, folders: readonly string[]): Promise<string | undefined> {
  const bucket = new Bucket(access);
  const refused = (error: unknown): undefined => {
    if (error instanceof BucketError && error.code === "AccessDenied") return undefined;
    throw error;
  };
  for (const folder of folders) {
    const key = (await bucket.list(`${folder}/`).catch(refused))?.[0]?.key;
    if (key && (await bucket.read(key, 1).catch(refused))) return key;
  }
  return undefined;
}
