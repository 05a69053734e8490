/** Commands of talosctl that do not need a node. The real talosctl executes them. */
import { existsSync, readdirSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { isCompiled } from "../../tools/setup/places.js";

const offlineVerbs = new Set(["gen", "validate", "machineconfig", "mc", "config", "completion", "help", "cluster"]);

/** Flags before the verb that have a value. */
const leadingFlags = new Set([
  ...["--talosconfig", "--context", "--cluster", "-n", "--nodes", "-e", "--endpoints"],
  ...["--kubeconfig", "--namespace"],
]);

/**
 * @param {string[]} args
 * @returns {string | undefined} first argument that is not a flag: `etcd`
 */
export function verbOf(args) {
  return args.find((argument, index) => !argument.startsWith("-") && !leadingFlags.has(args[index - 1] ?? ""));
}

/**
 * @param {string[]} args
 * @returns {boolean} whether the command needs no node
 */
export function isOffline(args) {
  if (args.length === 0 || args.includes("--help") || args.includes("-h")) return true;
  const verb = verbOf(args);
  if (verb === "version") return args.includes("--client");
  if (verb === "image") return !args.some((argument) => ["pull", "list", "remove"].includes(argument));
  return verb === undefined || offlineVerbs.has(verb);
}

/**
 * Returns the real talosctl for the Talos version in `ORRERY_TALOS_VERSION`, or the newest installed one.
 *
 * @param {Record<string, string | undefined>} env
 * @returns {{ file: string } | { problem: string }}
 */
export function realTalosctl(env) {
  const root = join(env.ORRERY_TOOLS ?? join(homedir(), ".orrery", "tools"), "talosctl");
  const versions = existsSync(root) ? readdirSync(root).filter((name) => existsSync(join(root, name, "talosctl"))) : [];
  const version = chooseVersion(env.ORRERY_TALOS_VERSION, versions);
  if (!version)
    return { problem: `talosctl: not found in ${root}; run ${isCompiled ? "npx orrery setup" : "npm run setup"}\n` };
  return { file: join(root, version, "talosctl") };
}

/**
 * Returns the same version, or the latest of the same minor version, or the next newer one, or the newest.
 *
 * @param {string | undefined} wanted such as `v1.11.5` or `1.11`
 * @param {string[]} available
 */
export function chooseVersion(wanted, available) {
  const compare = (/** @type {string} */ a, /** @type {string} */ b) => a.localeCompare(b, "en", { numeric: true });
  const versions = available.sort(compare);
  if (!wanted) return versions.at(-1);
  const version = `v${wanted.replace(/^v/, "")}`;
  const minor = `${version.split(".").slice(0, 2).join(".")}.`;
  return (
    versions.find((name) => name === version) ??
    versions.findLast((name) => name.startsWith(minor)) ??
    versions.find((name) => compare(name, version) > 0) ??
    versions.at(-1)
  );
}
