import { mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import path from "node:path";
import { buildFromModule } from "./go.ts";
import { inTests } from "./in-tests.ts";
import { executable, toolModule, toolsFolder } from "./places.js";
import { isRunnable, placesOnPath, versionOf } from "./programs.ts";
import type { Task } from "./progress.ts";
import type { Download } from "./release.ts";
import { downloadVerified } from "./release.ts";
import { runQuietly, SetupError } from "./run-quietly.ts";
import { isAtLeast } from "./versions.ts";

/**
 * The first version with `--take-ownership`. Helm 4 does not fit, because the Kubernetes provider contains Helm 3.
 * Security fixes for Helm 3 end on 10 February 2027: https://helm.sh/blog/helm-v3-end-of-life
 */
const oldestHelm = "3.17.0";

export const fittingHelm = "Helm 3 (3.17 or newer)";

/** Time after a failed installation in which only the command `setup` tries again. */
const retryMs = 24 * 3600_000;

/**
 * Returns the version of Helm that the Go module pins.
 * @returns with leading v
 */
export function pinnedHelm(): string {
  return /helm\.sh\/helm\/v3 (v\S+)/.exec(readFileSync(path.join(toolModule("helm"), "go.mod"), "utf8"))?.[1] ?? "";
}

/**
 * Finds Helm: the program in `ORRERY_HELM`, the pinned version, or a fitting one on the PATH.
 * @returns the program, the task that installs it, or the
 *   reason why it is not installed
 */
export async function planHelm(env: NodeJS.ProcessEnv): Promise<{ program?: string; reason?: string; task?: Task }> {
  if (env.ORRERY_HELM === "none") return { reason: "Helm is disabled, because ORRERY_HELM is none" };
  if (env.ORRERY_HELM) {
    if (path.isAbsolute(env.ORRERY_HELM) && (await fits(env.ORRERY_HELM, env))) return { program: env.ORRERY_HELM };
    return { reason: `ORRERY_HELM must be none or the absolute path of ${fittingHelm}, got ${env.ORRERY_HELM}` };
  }
  // The results of tests must not depend on the programs of the machine.
  if (env[inTests]) return { reason: "Helm is not installed, and a test must not install it" };
  const target = helmBinary(env);
  if (isRunnable(target)) return { program: target };
  for (const program of placesOnPath("helm", env)) if (await fits(program, env)) return { program };
  return {
    task: {
      title: `Helm ${pinnedHelm()}`,
      expected: "a download, or a build of 2 to 6 minutes",
      async run(report, signal, note) {
        mkdirSync(path.dirname(target), { recursive: true });
        try {
          await install(env, report, signal);
          rmSync(failureFile(env), { force: true });
          return undefined;
        } catch (error) {
          if (signal.aborted || !(error instanceof SetupError)) throw error;
          writeFileSync(failureFile(env), error.message);
          note?.(error.message);
          return "is not available, so previews do not look inside charts";
        }
      },
    },
  };
}

/** Returns why the installation has failed, if that was less than a day ago. */
export function recentHelmFailure(env: NodeJS.ProcessEnv): string | undefined {
  const stat = statSync(failureFile(env), { throwIfNoEntry: false });
  return stat && Date.now() - stat.mtimeMs < retryMs ? readFileSync(failureFile(env), "utf8") : undefined;
}

function helmBinary(env: NodeJS.ProcessEnv): string {
  return path.join(toolsFolder(env), "helm", pinnedHelm(), executable("helm"));
}

function failureFile(env: NodeJS.ProcessEnv): string {
  return path.join(path.dirname(helmBinary(env)), "failure");
}

async function fits(program: string, env: NodeJS.ProcessEnv): Promise<boolean> {
  const version = isRunnable(program) ? await versionOf(program, ["version", "--short"], env) : undefined;
  return version?.startsWith("3.") === true && isAtLeast(version, oldestHelm);
}

/** @throws SetupError */
async function install(env: NodeJS.ProcessEnv, report: (what: string) => void, signal: AbortSignal): Promise<void> {
  report("downloading");
  const { failure } = await download(env, signal);
  if (!failure) return;
  const plan = {
    module: toolModule("helm"),
    package: "helm.sh/helm/v3/cmd/helm",
    ldflags: `-X helm.sh/helm/v3/internal/version.version=${pinnedHelm()}`,
    target: helmBinary(env),
    alternative: "set HTTPS_PROXY or the mirror ORRERY_HELM_MIRROR",
  };
  await buildFromModule(plan, env, signal, report).catch((error) => {
    throw error instanceof SetupError ? new SetupError(`${failure}\n${error.message}`) : error;
  });
}

/**
 * Downloads the official archive, and verifies it against the published checksum. Source: helm.sh/docs/intro/install.
 * @param env `ORRERY_HELM_MIRROR` names a mirror to use instead of https://get.helm.sh
 */
async function download(env: NodeJS.ProcessEnv, signal: AbortSignal): Promise<Download> {
  const isWindows = process.platform === "win32";
  const platform = `${isWindows ? "windows" : process.platform}-${process.arch === "x64" ? "amd64" : process.arch}`;
  const name = `helm-${pinnedHelm()}-${platform}.${isWindows ? "zip" : "tar.gz"}`;
  const url = `${(env.ORRERY_HELM_MIRROR || "https://get.helm.sh").replace(/\/$/, "")}/${name}`;
  const checksum = { url: `${url}.sha256sum`, read: (text: string) => /^[0-9a-f]{64}/.exec(text)?.[0] };
  const folder = `${helmBinary(env)}.${process.pid}.unpacked`;
  try {
    const { failure } = await downloadVerified(url, checksum, path.join(folder, name), signal);
    if (failure) return { failure };
    const program = `${platform}/${executable("helm")}`;
    await runQuietly("tar", ["-xf", name, program], { cwd: folder, env, signal, what: `unpacking ${name}` });
    renameSync(path.join(folder, program), helmBinary(env));
    return {};
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
