import { execFile, spawnSync } from "node:child_process";
import {
  accessSync,
  constants,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { promisify } from "node:util";
import { executable, toolsFolder } from "./places.js";
import { versionIn } from "./versions.ts";

const execFileAsync = promisify(execFile);

/** Returns whether a file is executable and not empty, as after an interrupted copy. */
export function isRunnable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    const stat = statSync(file);
    return stat.isFile() && stat.size > 0;
  } catch {
    return false;
  }
}

/**
 * Finds a program on the PATH.
 * @returns its path
 */
export function findOnPath(name: string, env: NodeJS.ProcessEnv): string | undefined {
  return placesOnPath(name, env).find(isRunnable);
}

/** Returns the paths at which a shell would search for a program. */
export function placesOnPath(name: string, env: NodeJS.ProcessEnv): string[] {
  return (env.PATH ?? "")
    .split(path.delimiter)
    .filter((folder) => path.isAbsolute(folder))
    .map((folder) => path.join(folder, executable(name)));
}

/**
 * Returns a program's version. Large programs take longer to start than the rest of the set-up, so the result is cached
 * until the file changes.
 * @param args that print the version
 * @param cwd in which the program will run
 * @returns without leading v; undefined if the output contains none
 */
export async function versionOf(
  file: string,
  args: string[],
  env: NodeJS.ProcessEnv,
  cwd?: string,
): Promise<string | undefined> {
  const stat = statSync(file);
  const key = realpathSync(file);
  // A version manager puts a script or a link to itself on the PATH, which selects a version for each folder.
  if (stat.size < 2 ** 20 || path.basename(key) !== path.basename(file)) return runForVersion(file, args, env, cwd);
  const stamp = `${stat.mtimeMs}/${stat.size}`;
  const known = readKnown(env);
  if (known[key]?.stamp === stamp) return known[key].version;
  const version = await runForVersion(file, args, env, cwd);
  if (version !== undefined) writeKnown(env, { ...readKnown(env), [key]: { stamp, version } });
  return version;
}

/**
 * Returns the version that a program has without the user's folders and variables. The shim of a version manager has none.
 * @param args that print the version
 */
export function isolatedVersionOf(file: string, args: string[]): string | undefined {
  const empty = mkdtempSync(path.join(tmpdir(), "orrery-version-"));
  try {
    const env = { HOME: empty, PATH: empty };
    const { status, stdout } = spawnSync(file, args, { cwd: empty, env, encoding: "utf8", timeout: 60_000 });
    return status === 0 ? versionIn(stdout) : undefined;
  } finally {
    rmSync(empty, { recursive: true, force: true });
  }
}

async function runForVersion(
  file: string,
  args: string[],
  env: NodeJS.ProcessEnv,
  cwd?: string,
): Promise<string | undefined> {
  try {
    const options = { cwd, env: { ...env, PULUMI_SKIP_UPDATE_CHECK: "true" }, timeout: 15_000 };
    const { stdout } = await execFileAsync(file, args, options);
    return versionIn(stdout);
  } catch {
    return undefined;
  }
}

function knownFile(env: NodeJS.ProcessEnv): string {
  return path.join(toolsFolder(env), "versions.json");
}

function readKnown(env: NodeJS.ProcessEnv): Record<string, { stamp: string; version: string }> {
  try {
    return JSON.parse(readFileSync(knownFile(env), "utf8"));
  } catch {
    return {};
  }
}

function writeKnown(env: NodeJS.ProcessEnv, known: Record<string, { stamp: string; version: string }>): void {
  const file = knownFile(env);
  mkdirSync(path.dirname(file), { recursive: true });
  const temporary = `${file}.${process.pid}`;
  writeFileSync(temporary, `${JSON.stringify(known, undefined, 2)}\n`);
  renameSync(temporary, file);
}
