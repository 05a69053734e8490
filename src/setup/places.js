import { existsSync, readFileSync } from "node:fs";
import os from "node:os";
import path from "node:path";
import { fileURLToPath } from "node:url";

/** Folder of Orrery's code: its repository, or `dist` of the installed package. */
export const projectFolder = path.resolve(path.dirname(fileURLToPath(import.meta.url)), "../..");

/** Whether this is the compiled package, which has no sources and no `node_modules` of its own. */
export const isCompiled = existsSync(path.join(projectFolder, "src", "cli", "main.js"));

/** Folder in which Node.js keeps the compiled code of Orrery and its dependencies. */
export const compileCacheFolder = path.join(projectFolder, "node_modules", ".cache", "node");

/**
 * Returns the folder with the user's stack files: this repository or, for the package, the nearest folder with a
 * `Pulumi.yaml`, which the Pulumi CLI would also use.
 * @param {string} [from] folder in which the search begins
 * @returns {string | undefined}
 */
export function siteFolder(from = process.cwd()) {
  if (!isCompiled) return projectFolder;
  if (existsSync(path.join(from, "Pulumi.yaml"))) return from;
  return path.dirname(from) === from ? undefined : siteFolder(path.dirname(from));
}

/** Folder with the example's stack files, which tests and benchmarks use. */
export const exampleFolder = path.join(projectFolder, "examples", "fleet");

/** Folder with stack files for an EVPN network and FRR on the nodes, which tests use. */
export const frrFolder = path.join(projectFolder, "examples", "frr");

/**
 * Returns the folder for tools that several projects share: `ORRERY_TOOLS`, or `~/.orrery/tools`.
 * @param {NodeJS.ProcessEnv} env
 * @returns {string} an absolute path
 */
export function toolsFolder(env) {
  return path.resolve(env.ORRERY_TOOLS || path.join(homeFolder(env), ".orrery", "tools"));
}

/**
 * Returns the path where the Automation API and the npm package `pulumi` expect the CLI.
 * @param {NodeJS.ProcessEnv} env
 * @param {string} version without leading v
 * @returns {string} path of the binary
 */
export function pulumiBinary(env, version) {
  return path.join(pulumiHome(env), "versions", version, "bin", executable("pulumi"));
}

/** @param {NodeJS.ProcessEnv} env */
export function pulumiHome(env) {
  return env.PULUMI_HOME || path.join(homeFolder(env), ".pulumi");
}

/**
 * Returns the path where the program and the lab expect `talosctl`.
 * @param {NodeJS.ProcessEnv} env
 * @param {string} version with leading v
 * @returns {string} path of the binary
 */
export function talosctlBinary(env, version) {
  return path.join(toolsFolder(env), "talosctl", version, executable("talosctl"));
}

/**
 * Returns the folder of the Go module that pins a tool.
 * @param {string} name `pulumi` or `talosctl-v1.11.5`
 */
export function toolModule(name) {
  return path.join(projectFolder, "src", "setup", "pinned", name);
}

/**
 * Returns the tested version of Pulumi's CLI and SDK, which Orrery installs.
 * @returns {string} such as `3.259.0`
 */
export function pinnedPulumi() {
  return pulumiIn("devDependencies");
}

/**
 * Returns the oldest version of Pulumi's CLI and SDK that a site can keep.
 * @returns {string}
 */
export function oldestPulumi() {
  return pulumiIn("peerDependencies").replace("^", "");
}

/**
 * @param {string} section of `package.json`
 * @returns {string}
 */
function pulumiIn(section) {
  return JSON.parse(readFileSync(path.join(projectFolder, "package.json"), "utf8"))[section]["@pulumi/pulumi"];
}

/**
 * Returns a program's file name on this platform.
 * @param {string} name
 */
export function executable(name) {
  return process.platform === "win32" ? `${name}.exe` : name;
}

/** @param {NodeJS.ProcessEnv} env */
function homeFolder(env) {
  return env.HOME || os.homedir();
}
