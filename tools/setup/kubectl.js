import { existsSync, readdirSync } from "node:fs";
import path from "node:path";
import { inTests } from "./in-tests.js";
import { executable, toolsFolder } from "./places.js";
import { findOnPath, isRunnable } from "./programs.js";
import { downloadVerified } from "./release.js";
import { sharedFileIn } from "./talosctl.js";
import { versionsIn } from "./versions.js";

/** @import { Task } from "./progress.js" */

/**
 * Finds `kubectl`: the one on the PATH, otherwise that of the newest Kubernetes version in the stack files.
 * Source: kubernetes.io/docs/tasks/tools/install-kubectl-linux.
 * @param {NodeJS.ProcessEnv} env `ORRERY_KUBECTL_MIRROR` names a mirror to use instead of https://dl.k8s.io
 * @param {string[]} folders with stack files
 * @returns {{ folder?: string, task?: Task }} `folder` must be on the PATH
 */
export function planKubectl(env, folders) {
  const version = versionsIn("kubernetes", folders.map(sharedFileIn).join("\n")).at(-1);
  if (!version || findOnPath("kubectl", env) || env[inTests]) return {};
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
      async run(report, signal) {
        report("downloading");
        const checksum = {
          url: `${url}.sha256`,
          read: (/** @type {string} */ text) => /^[0-9a-f]{64}/.exec(text)?.[0],
        };
        if (await downloadVerified(url, checksum, target, signal)) return undefined;
        if (other) return `is not available, so ${other} is used`;
        return "is not available; install it yourself: kubernetes.io/docs/tasks/tools";
      },
    },
  };
}
