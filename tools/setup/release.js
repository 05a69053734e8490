import { createHash } from "node:crypto";
import { mkdirSync, renameSync, rmSync } from "node:fs";
import path from "node:path";
import { Readable, Transform } from "node:stream";
import { pipeline } from "node:stream/promises";
import { fileStream } from "../../machines/tools/file-stream.js";
import { useSystemNetwork } from "../../machines/tools/system-network.js";
import { SetupError } from "./run-quietly.js";

/** Timeout for the release site. Machines with access to package registries only must not wait long for it. */
const answerMs = 5_000;

/**
 * Downloads a file of a GitHub release and verifies it against the release's own list of checksums.
 * @param {object} asset
 * @param {string} asset.repository such as `siderolabs/talos`
 * @param {string} asset.tag such as `v1.11.5`
 * @param {string} asset.name file name in the release
 * @param {string} asset.checksums name of the file with SHA-256 sums
 * @param {string} target path of the downloaded file
 * @param {NodeJS.ProcessEnv} env `ORRERY_GITHUB` names a mirror to use instead of https://github.com
 * @param {AbortSignal} signal
 * @returns {Promise<boolean>} false if the site cannot be reached or does not have the file
 * @throws {SetupError} if the checksum does not match
 */
export async function downloadAsset({ repository, tag, name, checksums }, target, env, signal) {
  const site = (env.ORRERY_GITHUB || "https://github.com").replace(/\/$/, "");
  const release = `${site}/${repository}/releases/download/${tag}`;
  const checksum = { url: `${release}/${checksums}`, read: (/** @type {string} */ list) => checksumOf(list, name) };
  return downloadVerified(`${release}/${name}`, checksum, target, signal);
}

/**
 * Like {@link downloadAsset}, for any site.
 * @param {string} url
 * @param {{ url: string, read: (text: string) => string | undefined }} checksum file with the SHA-256 sum
 * @param {string} target
 * @param {AbortSignal} signal
 * @returns {Promise<boolean>}
 */
export async function downloadVerified(url, checksum, target, signal) {
  const list = await get(checksum.url, signal);
  const expected = list && checksum.read(await list.text());
  if (!expected) return false;
  const file = await get(url, signal);
  if (!file?.body) return false;

  mkdirSync(path.dirname(target), { recursive: true });
  const temporary = `${target}.${process.pid}.tmp`;
  const hash = createHash("sha256");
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
    if (found !== expected) {
      throw new SetupError(
        `${url} has the checksum ${found}, but the release lists ${expected}; the file was deleted: run the command again`,
      );
    }
    renameSync(temporary, target);
    return true;
  } catch (error) {
    if (signal.aborted || error instanceof SetupError) throw error;
    return false;
  } finally {
    rmSync(temporary, { force: true });
  }
}

/**
 * @param {string} url
 * @param {AbortSignal} signal
 * @returns {Promise<Response | undefined>} undefined if there is no such file, or no answer in time
 */
async function get(url, signal) {
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), answerMs);
  try {
    useSystemNetwork(url);
    const answer = await fetch(url, { signal: AbortSignal.any([signal, late.signal]) });
    return answer.ok ? answer : undefined;
  } catch (error) {
    if (signal.aborted) throw error;
    return undefined;
  } finally {
    clearTimeout(timer);
  }
}

/**
 * @param {string} list lines of `sha256sum`
 * @param {string} name
 */
function checksumOf(list, name) {
  const line = list.split("\n").find((each) => each.trim().split(/\s+\*?/)[1] === name);
  return line?.trim().split(/\s+/)[0];
}
