import { createHash } from "node:crypto";
import { mkdirSync, renameSync, rmSync } from "node:fs";
import path from "node:path";
import { Readable, Transform } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { ReadableStream } from "node:stream/web";
import { fileStream } from "./network/file-stream.ts";
import { reasonOf, rejectTransient, TransientError, withRetries } from "./network/retry.ts";
import { useSystemNetwork } from "./network/system-network.ts";
import { SetupError } from "./run-quietly.ts";

/** Time until a response must begin. Machines with access to package registries only must not wait long at first. */
const answerSeconds = { first: 5, later: 60 };

export interface Download {
  /** The URL and the reason, if the file is not available. */
  failure?: string;
  /** True if the server has answered, but has no checksum for the file. */
  lacksChecksum?: boolean;
}

/** A file of a GitHub release. */
export interface Asset {
  /** Such as `siderolabs/talos`. */
  repository: string;
  /** Such as `v1.11.5`. */
  tag: string;
  name: string;
  /** Name of the file with SHA-256 or SHA-1 sums. @default nothing is verified */
  checksums?: string;
}

/** The server has answered, but not with what was requested. */
class Absent extends Error {}

/**
 * Downloads a file of a GitHub release and verifies it against the release's own list of checksums.
 * @param target path of the downloaded file
 * @param env `ORRERY_GITHUB` names a mirror to use instead of https://github.com
 * @throws SetupError if the checksum does not match
 */
export async function downloadAsset(
  { repository, tag, name, checksums }: Asset,
  target: string,
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Promise<Download> {
  const release = releaseUrl(repository, tag, env);
  const checksum = { url: `${release}/${checksums}`, read: (list: string) => checksumOf(list, name) };
  return downloadVerified(`${release}/${name}`, checksums ? checksum : undefined, target, signal);
}

/** Returns whether the download of a release is known to fail. */
export async function isUnavailable(
  { repository, tag, checksums }: Required<Asset>,
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await get(`${releaseUrl(repository, tag, env)}/${checksums}`, signal, (response) => response.text());
    return false;
  } catch {
    return !signal.aborted;
  }
}

function releaseUrl(repository: string, tag: string, env: NodeJS.ProcessEnv): string {
  const site = (env.ORRERY_GITHUB || "https://github.com").replace(/\/$/, "");
  return `${site}/${repository}/releases/download/${tag}`;
}

/**
 * Like {@link downloadAsset}, for any site.
 * @param checksum file with the checksum
 */
export async function downloadVerified(
  url: string,
  checksum: { url: string; read: (text: string) => string | undefined } | undefined,
  target: string,
  signal: AbortSignal,
): Promise<Download> {
  let requested = checksum?.url;
  try {
    const expected = checksum?.read(await get(checksum.url, signal, (response) => response.text()));
    if (checksum && !expected) throw new Absent(`it has no checksum for ${path.posix.basename(url)}`);
    requested = url;
    await get(url, signal, (response) => save(response, { url, expected, target }, signal));
    return {};
  } catch (error) {
    if (signal.aborted || error instanceof SetupError) throw error;
    // The URL of a mirror can have a password.
    const failure = `cannot download ${requested}: ${reasonOf(error)}`.replace(/\/\/[^/\s]*@/g, "//");
    return error instanceof Absent && requested !== url ? { failure, lacksChecksum: true } : { failure };
  }
}

/**
 * Waits for the build that replaces a download.
 * @param failure of the download
 * @throws SetupError with both reasons
 */
export async function builtInstead(failure: string, build: Promise<void>): Promise<void> {
  try {
    await build;
  } catch (error) {
    if (!(error instanceof SetupError)) throw error;
    throw new SetupError(
      `${failure}; run the command again, or set HTTPS_PROXY or the mirror ORRERY_GITHUB\n` +
        `the tool cannot be built from its source either: ${error.message}`,
    );
  }
}

async function save(
  file: Response,
  { url, expected, target }: { url: string; expected?: string; target: string },
  signal: AbortSignal,
): Promise<void> {
  mkdirSync(path.dirname(target), { recursive: true });
  const temporary = `${target}.${process.pid}.tmp`;
  // The provider for Talos only publishes SHA-1.
  const hash = createHash(expected?.length === 40 ? "sha1" : "sha256");
  const hashing = new Transform({
    transform(chunk, _encoding, done) {
      hash.update(chunk);
      done(null, chunk);
    },
  });
  try {
    const body = file.body as ReadableStream;
    await pipeline(Readable.fromWeb(body), hashing, fileStream(temporary, 0o755), { signal });
    const found = hash.digest("hex");
    if (expected && found !== expected) {
      throw new SetupError(
        `${url} has the checksum ${found}, but the published one is ${expected}; the file was deleted: run the command again`,
      );
    }
    renameSync(temporary, target);
  } finally {
    rmSync(temporary, { force: true });
  }
}

function get<T>(url: string, signal: AbortSignal, read: (response: Response) => Promise<T>): Promise<T> {
  return withRetries(async ({ isFirst }) => {
    useSystemNetwork(url);
    const seconds = isFirst ? answerSeconds.first : answerSeconds.later;
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(new TransientError(`no response within ${seconds} s`)), seconds * 1000);
    const options = { signal: AbortSignal.any([signal, late.signal]) };
    const response = await fetch(url, options).finally(() => clearTimeout(timer));
    await rejectTransient(response);
    if (!response.ok) throw new Absent(`HTTP status ${response.status}`);
    return read(response);
  }, signal);
}

/** @param list lines of `sha256sum` or `shasum` */
function checksumOf(list: string, name: string): string | undefined {
  const line = list.split("\n").find((each) => each.trim().split(/\s+\*?(?:\.\/)?/)[1] === name);
  return line?.trim().split(/\s+/)[0];
}
