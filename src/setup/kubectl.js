import { existsSync, readdirSync } from "node:fs";
import path from "node:path";
import { inTests } from "./in-tests.js";
import { executable, toolsFolder } from "./places.js";
import { findOnPath, isRunnable, versionOf } from "./programs.js";
import { downloadVerified } from "./release.js";
import { sharedFileIn } from "./talosctl.js";
import { versionsIn } from "./versions.js";

/** @import { Task } from "./progress.js" */

/**
 * Finds `kubectl`: the one on the PATH if it works, otherwise that of the newest Kubernetes version in the stack files.
 * Source: kubernetes.io/docs/tasks/tools/install-kubectl-linux.
 * @param {NodeJS.ProcessEnv} env `ORRERY_KUBECTL_MIRROR` names a mirror to use instead of https://dl.k8s.io
 * @param {string[]} folders with stack files
 * @returns {Promise<{ folder?: string, task?: Task }>} `folder` must be on the PATH
 */
export async function planKubectl(env, folders) {
  const version = versionsIn("kubernetes", folders.map(sharedFileIn).join("\n")).at(-1);
  if (!version || env[inTests] || env.ORRERY_LAB || (await kubectlOnPath(env, folders[0]))?.works) return {};
  const all = path.join(toolsFolder(env), "kubectl");
  const folder = path.join(all, version);
  const target = path.join(folder, executable("kubectl"));
  if (isRunnable(target)) return { folder };
  // A change of the stack file must not leave a machine without Internet access without `kubectl`.
  const other = (existsSync(all) ? readdirSync(all) : [])
    .sort()
    .findLast((name) => isRunnable(path.join(all, name, executable("kubectl"))));
  const site = (env.ORRERY_KUBECTL_MIRROR || "https://dl.k8s.io").replace(/\/$/, "");
  const url = `${site}/release/${version}/bin/${process.platform}/${process.arch === "x64" ? "amd64" : process.arch}/kubectl`;
  return {
    folder: path.join(all, other ?? version),
    task: {
      title: `kubectl ${version}`,
      async run(report, signal, note) {
        report("downloading");
        const checksum = {
          url: `${url}.sha256`,
          read: (/** @type {string} */ text) => /^[0-9a-f]{64}/.exec(text)?.[0],
        };
        const { failure } = await downloadVerified(url, checksum, target, signal);
        if (!failure) return undefined;
        note?.(failure);
        if (other) return `is not available, so ${other} is used`;
        return "is not available; install it yourself: kubernetes.io/docs/tasks/tools";
      },
    },
  };
}

/**
 * Returns the user's `kubectl`, and whether it runs in a folder. A version manager can have no version for that folder.
 * @param {NodeJS.ProcessEnv} env
 * @param {string} [folder]
 * @returns {Promise<{ file: string, works: boolean } | undefined>}
 */
export async function kubectlOnPath(env, folder) {
  const file = findOnPath("kubectl", env);
  if (!file) return undefined;
  return { file, works: (await versionOf(file, ["version", "--client"], env, folder)) !== undefined };
}
