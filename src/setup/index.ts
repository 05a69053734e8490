import path from "node:path";
import { dependenciesTask } from "./dependencies.ts";
import { planHelm } from "./helm.ts";
import { refuseInTests } from "./in-tests.ts";
import { planKubectl } from "./kubectl.ts";
import { installLanguageHost, languageHost } from "./language-host.ts";
import { isCompiled, projectFolder, toolsFolder } from "./places.js";
import { planPlugins } from "./plugins.ts";
import type { Task } from "./progress.ts";
import { runTasks } from "./progress.ts";
import { planPulumi, prefetchPulumi } from "./pulumi.ts";
import { planTalosctl } from "./talosctl.ts";

/** The npm scripts that a new user runs first, and that always need the Pulumi CLI. */
const firstScripts = ["start", "setup", "test"];

/**
 * Installs the npm packages of a clone.
 * @param signal stops downloads
 */
export async function setUpPackages(env: NodeJS.ProcessEnv, signal: AbortSignal): Promise<void> {
  const task = isCompiled ? undefined : dependenciesTask(projectFolder, env);
  if (!task) return;
  const installed = new AbortController();
  if (firstScripts.includes(env.npm_lifecycle_event ?? "")) {
    // Only uses the time that npm takes. The build downloads the rest, and reports any error.
    prefetchPulumi(env, installed.signal).catch(() => {});
  }
  await runAll([task], env, signal).finally(() => installed.abort());
}

/**
 * Installs the Pulumi CLI, `talosctl` and `kubectl`, and reports progress. Quick and silent if nothing is missing.
 * @param signal stops builds and downloads
 * @param stackFolders folders with the stack files that will be used
 * @param forLab whether the program will only use the lab
 * @returns the environment in which the tools are found
 */
export async function setUpTools(
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
  stackFolders: string[],
  forLab?: boolean,
): Promise<NodeJS.ProcessEnv> {
  await runAll(await planTools(env, stackFolders, forLab), env, signal);
  installLanguageHost(env);
  return environmentWithTools(env, stackFolders);
}

/**
 * Installs only `talosctl`, for a command that reads machines before a site exists.
 * @param signal stops builds and downloads
 * @param stackFolder folder with the shared stack file
 */
export function setUpTalosctl(env: NodeJS.ProcessEnv, signal: AbortSignal, stackFolder: string): Promise<void> {
  return runAll(planTalosctl(env, [stackFolder]), env, signal);
}

/**
 * Installs the missing plugins of the providers. The lab needs none.
 * @param env in which the Pulumi CLI is found
 * @param signal stops downloads
 * @param project folder in which the CLI runs
 */
export function setUpPlugins(env: NodeJS.ProcessEnv, signal: AbortSignal, project: string): Promise<void> {
  return runAll(planPlugins(env, project), env, signal);
}

/**
 * Installs Helm before a chart needs it, also after a failed attempt.
 * @param signal stops builds and downloads
 */
export async function setUpHelm(env: NodeJS.ProcessEnv, signal: AbortSignal): Promise<void> {
  await runAll([(await planHelm(env)).task], env, signal);
}

export async function isMissingTools(
  env: NodeJS.ProcessEnv,
  stackFolders: string[],
  forLab?: boolean,
): Promise<boolean> {
  return (await planTools(env, stackFolders, forLab)).some((task) => task !== undefined);
}

/** Returns the environment in which the installed tools are found. */
export async function environmentWithTools(env: NodeJS.ProcessEnv, stackFolders: string[]): Promise<NodeJS.ProcessEnv> {
  const withKubectl = withPath(env, (await planKubectl(env, stackFolders)).folder);
  const { folder } = await planPulumi(env, stackFolders[0]);
  return {
    ...withPath(withKubectl, folder),
    ORRERY_LANGUAGE_HOST: languageHost,
    ORRERY_TOOLS: toolsFolder(env),
    PULUMI_SKIP_UPDATE_CHECK: "true",
  };
}

async function planTools(
  env: NodeJS.ProcessEnv,
  stackFolders: string[],
  forLab?: boolean,
): Promise<(Task | undefined)[]> {
  const kubectl = forLab ? undefined : (await planKubectl(env, stackFolders)).task;
  return [(await planPulumi(env, stackFolders[0])).task, ...planTalosctl(env, stackFolders, forLab), kubectl];
}

async function runAll(planned: (Task | undefined)[], env: NodeJS.ProcessEnv, signal: AbortSignal): Promise<void> {
  const tasks = planned.filter((task) => task !== undefined);
  for (const { title } of tasks) refuseInTests(title, env);
  if (tasks.length > 0) await runTasks(tasks, process.stderr, signal);
}

/** @param folder to search first */
function withPath(env: NodeJS.ProcessEnv, folder?: string): NodeJS.ProcessEnv {
  return folder ? { ...env, PATH: [folder, env.PATH].join(path.delimiter) } : env;
}
