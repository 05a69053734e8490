import { existsSync, readdirSync } from "node:fs";
import path from "node:path";
import { inTests } from "./in-tests.ts";
import { executable, toolsFolder } from "./places.js";
import { findOnPath, isRunnable, versionOf } from "./programs.ts";
import type { Task } from "./progress.ts";
import { downloadVerified } from "./release.ts";
import { sharedFileIn } from "./talosctl.ts";
import { versionsIn } from "./versions.ts";

/**
 * Finds `kubectl`: the one on the PATH if it works, otherwise that of the newest Kubernetes version in the stack files.
 * Source: kubernetes.io/docs/tasks/tools/install-kubectl-linux.
 * @param env `ORRERY_KUBECTL_MIRROR` names a mirror to use instead of https://dl.k8s.io
 * @param folders with stack files
 * @returns `folder` must be on the PATH
 */
export async function planKubectl(
  env: NodeJS.ProcessEnv,
  folders: string[],
): Promise<{ folder?: string; task?: Task }> {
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
          read: (text: string) => /^[0-9a-f]{64}/.exec(text)?.[0],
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
 */
export async function kubectlOnPath(
  env: NodeJS.ProcessEnv,
  folder?: string,
): Promise<{ file: string; works: boolean } | undefined> {
  const file = findOnPath("kubectl", env);
  if (!file) return undefined;
  return { file, works: (await versionOf(file, ["version", "--client"], env, folder)) !== undefined };
}
