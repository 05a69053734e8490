/** Commands of talosctl that do not need a node. The real talosctl executes them. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { toolsFolder } from "../../setup/places.js";

/** File in the lab's folder. The lab's `talosctl` also reads it while no lab runs. */
const versionsFile = "talos-versions";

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
 * Records the Talos versions of the releases, for which set-up installs `talosctl`.
 * @param {string} lab the lab's folder
 * @param {string[]} versions
 */
export function recordVersions(lab, versions) {
  writeFileSync(join(lab, versionsFile), versions.join("\n"), { mode: 0o600 });
}

/**
 * Returns the real talosctl for the Talos version in `ORRERY_TALOS_VERSION`, or for the newest release. Only the
 * versions of the lab's releases are candidates, so that the tools of other projects have no effect. Another version
 * stands in for one that set-up could not install, which set-up reports.
 *
 * @param {Record<string, string | undefined>} env
 * @param {string} [lab] the lab's folder; without it, all installed versions are candidates
 * @returns {{ file: string } | { problem: string }}
 */
export function realTalosctl(env, lab) {
  const root = join(toolsFolder(env), "talosctl");
  const fileOf = (/** @type {string} */ version) =>
    [version, `${version}-lab`].map((name) => join(root, name, "talosctl")).find((file) => existsSync(file));
  const installed = (existsSync(root) ? readdirSync(root) : []).map((name) => name.replace(/-lab$/, "")).filter(fileOf);
  const wanted = chooseVersion(env.ORRERY_TALOS_VERSION, recordedVersions(lab)) ?? env.ORRERY_TALOS_VERSION;
  const version = chooseVersion(wanted, installed);
  const file = version && fileOf(version);
  if (file) return { file };
  return { problem: `talosctl: not found in ${root}; run npx orrery setup\n` };
}

/** @param {string} [lab] */
function recordedVersions(lab) {
  const file = lab && join(lab, versionsFile);
  return file && existsSync(file) ? readFileSync(file, "utf8").split("\n").filter(Boolean) : [];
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
