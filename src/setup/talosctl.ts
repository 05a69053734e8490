import { createHash } from "node:crypto";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import path from "node:path";
import { buildFromModule } from "./go.ts";
import { inTests, refuseInTests } from "./in-tests.ts";
import { executable, isCompiled, talosctlBinary, toolModule, toolsFolder } from "./places.js";
import { isolatedVersionOf, isRunnable, placesOnPath } from "./programs.ts";
import type { Task } from "./progress.ts";
import type { Download } from "./release.ts";
import { builtInstead, downloadAsset } from "./release.ts";
import { SetupError } from "./run-quietly.ts";
import { versionsIn } from "./versions.ts";

/** Recorded sources of official binaries: copied from the PATH, or downloaded. */
const fromPath = "PATH, tested";
const fromRelease = "release";
/** Source of a copy by an earlier set-up, which can be a version manager instead of `talosctl`. */
const untested = "PATH";

/** Source of the `talosctl` for the lab, which any of the pinned modules can build. */
const labProgram = toolModule("talosctl-lab.go");

/**
 * Returns tasks for missing or outdated `talosctl` binaries. Each Talos version of a release needs its own, because a
 * configuration must be generated and validated with the version that will read it.
 * @param folders with stack files
 * @param forLab whether the commands for nodes are not needed, which makes a build much shorter
 */
export function planTalosctl(env: NodeJS.ProcessEnv, folders: string[], forLab = false): Task[] {
  // Tests install nothing, and the lab works with another version.
  const hasOthers = existsSync(path.join(toolsFolder(env), "talosctl"));
  const isReplaced = (version: string) => forLab && env[inTests] && (hasOthers || !existsSync(moduleOf(version)));
  return requiredVersions(folders)
    .filter((version) => !isReplaced(version))
    .filter((version) => !isCurrent(version, env) && !(forLab && isCurrent(`${version}-lab`, env)))
    .map((version) => ({
      title: `talosctl ${version}`,
      expected: `a download, or a build of ${forLab ? "1 to 4" : "2 to 10"} minutes`,
      async run(report, signal, note) {
        refuseInTests(`talosctl ${version}`, env);
        report("searching the PATH");
        const target = talosctlBinary(env, version);
        if (sourceOf(target) === untested) rmSync(path.dirname(target), { recursive: true });
        if (copyFromPath(version, env)) return;
        report("downloading");
        const { failure } = await download(version, env, signal);
        if (!failure) return;
        note?.(failure);
        if (!existsSync(moduleOf(version))) {
          const buildable = newestBuildable();
          // An earlier version than both cannot write the form of the configuration.
          if (forLab && newestMinor(env) < Math.min(minorOf(version), minorOf(buildable)))
            await builtInstead(failure, build(`${buildable}-lab`, env, signal, report));
          return replacementFor(version, env);
        }
        if (forLab) return builtInstead(failure, build(`${version}-lab`, env, signal, report));
        await builtInstead(failure, build(version, env, signal, report));
        rmSync(path.dirname(talosctlBinary(env, `${version}-lab`)), { recursive: true, force: true });
      },
    }));
}

/** Returns the newest version that has a pinned module. */
function newestBuildable(): string {
  const versions = readdirSync(toolModule(".")).flatMap((name) => /^talosctl-(v.*)/.exec(name)?.[1] ?? []);
  return versions.reduce((newest, each) => (minorOf(each) > minorOf(newest) ? each : newest));
}

function minorOf(version: string): number {
  return Number(version.split(".")[1]) || 0;
}

/** Returns the newest minor version that is installed, or 0. */
function newestMinor(env: NodeJS.ProcessEnv): number {
  const folder = path.join(toolsFolder(env), "talosctl");
  const names = existsSync(folder) ? readdirSync(folder) : [];
  return Math.max(0, ...names.filter((name) => existsSync(talosctlBinary(env, name))).map(minorOf));
}

/**
 * Returns the result for a version that can neither be downloaded nor built: the lab works with any version, and the
 * program checks what it needs before it changes real nodes.
 * @throws SetupError if no other version is installed
 */
function replacementFor(version: string, env: NodeJS.ProcessEnv): string {
  // A site has no scripts of Orrery.
  const remedy = `put it on the PATH${isCompiled ? "" : `, or run "npm run pin -- talosctl ${version}" to build it`}`;
  const others = path.join(toolsFolder(env), "talosctl");
  if (!existsSync(others)) throw new SetupError(`cannot download talosctl ${version}: ${remedy}`);
  return `is not available, so another version is used; to install it, ${remedy}`;
}

/**
 * Returns whether the installed binary is an official one, or was built from the current module. Binaries without a
 * recorded source are outdated: an earlier set-up built v1.11.5 with a library that omits the spec of every resource.
 */
function isCurrent(version: string, env: NodeJS.ProcessEnv): boolean {
  const binary = talosctlBinary(env, version);
  const source = sourceOf(binary);
  if (!isRunnable(binary) || source === undefined) return false;
  if (source !== untested) return [fromPath, fromRelease, pinnedSource(version)].includes(source);
  if (!isTalosctl(binary, version)) return false;
  try {
    writeFileSync(sourceFile(binary), fromPath);
  } catch {
    // In a read-only folder, each run repeats the test.
  }
  return true;
}

/** All sites share the installed binary, so it must not depend on the folder or the variables of one. */
function isTalosctl(file: string, version: string): boolean {
  return `v${isolatedVersionOf(file, ["version", "--client", "--short"])}` === version;
}

function sourceOf(binary: string): string | undefined {
  return existsSync(sourceFile(binary)) ? readFileSync(sourceFile(binary), "utf8") : undefined;
}

function sourceFile(binary: string): string {
  return path.join(path.dirname(binary), "source");
}

/**
 * Returns the hash of the sources that the project pins for `talosctl`.
 * @param version `v1.13.9`, or `v1.13.9-lab`
 */
function pinnedSource(version: string): string | undefined {
  const files = [path.join(moduleOf(version), "go.mod"), ...(version.endsWith("-lab") ? [labProgram] : [])];
  if (!files.every((file) => existsSync(file))) return undefined;
  const hash = createHash("sha256");
  for (const file of files) hash.update(readFileSync(file));
  return hash.digest("hex");
}

function moduleOf(version: string): string {
  return toolModule(`talosctl-${version.replace(/-lab$/, "")}`);
}

/**
 * Returns the Talos versions of all releases.
 * @param folders with stack files
 */
export function requiredVersions(folders: string[]): string[] {
  return [...new Set(folders.flatMap((folder) => versionsIn("talos", sharedFileIn(folder))))].sort();
}

/** The limit of `readText` in src/config, which this folder must not import. */
const largestBytes = 64 * 2 ** 20;

/** Returns the text of the shared stack file; empty if it is unreadable or too large, which the program reports. */
export function sharedFileIn(folder: string): string {
  const file = path.join(folder, "Pulumi.shared.yaml");
  try {
    return statSync(file).size > largestBytes ? "" : readFileSync(file, "utf8");
  } catch {
    return "";
  }
}

/**
 * Copies the binary from the PATH. A link could point to another version after an upgrade.
 * @returns false if no other binary on the PATH has this version
 */
function copyFromPath(version: string, env: NodeJS.ProcessEnv): boolean {
  const target = talosctlBinary(env, version);
  const candidates = placesOnPath("talosctl", env).filter((file) => file !== target && isRunnable(file));
  const onPath = candidates.find((file) => isTalosctl(file, version));
  if (!onPath) return false;
  mkdirSync(path.dirname(target), { recursive: true });
  const temporary = `${target}.${process.pid}.tmp`;
  try {
    copyFileSync(onPath, temporary);
    // A wrapper can need the files next to it.
    if (!isTalosctl(temporary, version)) return false;
    renameSync(temporary, target);
    writeFileSync(sourceFile(target), fromPath);
  } finally {
    rmSync(temporary, { force: true });
  }
  return true;
}

async function download(version: string, env: NodeJS.ProcessEnv, signal: AbortSignal): Promise<Download> {
  const system = process.platform === "win32" ? "windows" : process.platform;
  const architecture = process.arch === "x64" ? "amd64" : process.arch;
  const name = executable(`talosctl-${system}-${architecture}`);
  const asset = { repository: "siderolabs/talos", tag: version, name, checksums: "sha256sum.txt" };
  const target = talosctlBinary(env, version);
  const result = await downloadAsset(asset, target, env, signal);
  if (!result.failure) writeFileSync(sourceFile(target), fromRelease);
  return result;
}

async function build(
  version: string,
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
  report: (what: string) => void,
): Promise<void> {
  // talosctl reads its version from a file in its module, so no linker flag is needed.
  const target = talosctlBinary(env, version);
  const plan = {
    module: moduleOf(version),
    package: version.endsWith("-lab") ? labProgram : "github.com/siderolabs/talos/cmd/talosctl",
    target,
    alternative: `put the binary of talosctl ${version} on the PATH; the shim of a version manager is not enough`,
  };
  await buildFromModule(plan, env, signal, report);
  writeFileSync(sourceFile(target), pinnedSource(version) ?? "");
}
