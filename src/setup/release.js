import { createHash } from "node:crypto";
import { mkdirSync, renameSync, rmSync } from "node:fs";
import path from "node:path";
import { Readable, Transform } from "node:stream";
import { pipeline } from "node:stream/promises";
import { fileStream } from "./network/file-stream.js";
import { reasonOf, rejectTransient, TransientError, withRetries } from "./network/retry.js";
import { useSystemNetwork } from "./network/system-network.js";
import { hasProxy, isSupportedNode } from "./node-features.js";
import { SetupError } from "./run-quietly.js";

/** Time until a response must begin. Machines with access to package registries only must not wait long at first. */
const answerSeconds = { first: 5, later: 60 };

/**
 * @typedef {object} Download
 * @property {string} [failure] the URL and the reason, if the file is not available
 * @property {boolean} [lacksChecksum] true if the server has answered, but has no checksum for the file
 */

/** The server has answered, but not with what was requested. */
class Absent extends Error {}

/**
 * Downloads a file of a GitHub release and verifies it against the release's own list of checksums.
 * @param {object} asset
 * @param {string} asset.repository such as `siderolabs/talos`
 * @param {string} asset.tag such as `v1.11.5`
 * @param {string} asset.name file name in the release
 * @param {string} [asset.checksums] name of the file with SHA-256 or SHA-1 sums; without it, nothing is verified
 * @param {string} target path of the downloaded file
 * @param {NodeJS.ProcessEnv} env `ORRERY_GITHUB` names a mirror to use instead of https://github.com
 * @param {AbortSignal} signal
 * @returns {Promise<Download>}
 * @throws {SetupError} if the checksum does not match
 */
export async function downloadAsset({ repository, tag, name, checksums }, target, env, signal) {
  const release = releaseUrl(repository, tag, env);
  const checksum = { url: `${release}/${checksums}`, read: (/** @type {string} */ list) => checksumOf(list, name) };
  return downloadVerified(`${release}/${name}`, checksums ? checksum : undefined, target, signal);
}

/**
 * Returns whether the download of a release is known to fail. An older Node.js can ignore proxies and the system's CAs,
 * so its failure can mean nothing for the Node.js that will download the release.
 * @param {{ repository: string, tag: string, checksums: string }} asset
 * @param {NodeJS.ProcessEnv} env
 * @param {AbortSignal} signal
 * @param {boolean} [isSupported] whether the running Node.js can run Orrery
 */
export async function isUnavailable({ repository, tag, checksums }, env, signal, isSupported = isSupportedNode()) {
  if (hasProxy(env) && !isSupported) return false;
  try {
    await get(`${releaseUrl(repository, tag, env)}/${checksums}`, signal, (response) => response.text());
    return false;
  } catch (error) {
    return !signal.aborted && (isSupported || !reasonOf(error).includes("certificate"));
  }
}

/**
 * @param {string} repository
 * @param {string} tag
 * @param {NodeJS.ProcessEnv} env
 */
function releaseUrl(repository, tag, env) {
  const site = (env.ORRERY_GITHUB || "https://github.com").replace(/\/$/, "");
  return `${site}/${repository}/releases/download/${tag}`;
}

/**
 * Like {@link downloadAsset}, for any site.
 * @param {string} url
 * @param {{ url: string, read: (text: string) => string | undefined } | undefined} checksum file with the checksum
 * @param {string} target
 * @param {AbortSignal} signal
 * @returns {Promise<Download>}
 */
export async function downloadVerified(url, checksum, target, signal) {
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
 * @param {string} failure of the download
 * @param {Promise<void>} build
 * @throws {SetupError} with both reasons
 */
export async function builtInstead(failure, build) {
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

/**
 * @param {Response} file
 * @param {{ url: string, expected?: string, target: string }} download
 * @param {AbortSignal} signal
 */
async function save(file, { url, expected, target }, signal) {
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
    const body = /** @type {import("node:stream/web").ReadableStream} */ (file.body);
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

/**
 * @template T
 * @param {string} url
 * @param {AbortSignal} signal
 * @param {(response: Response) => Promise<T>} read
 * @returns {Promise<T>}
 */
function get(url, signal, read) {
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

/**
 * @param {string} list lines of `sha256sum` or `shasum`
 * @param {string} name
 */
function checksumOf(list, name) {
  const line = list.split("\n").find((each) => each.trim().split(/\s+\*?(?:\.\/)?/)[1] === name);
  return line?.trim().split(/\s+/)[0];
}
