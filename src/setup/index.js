import path from "node:path";
import { dependenciesTask } from "./dependencies.js";
import { planHelm } from "./helm.js";
import { refuseInTests } from "./in-tests.js";
import { planKubectl } from "./kubectl.js";
import { installLanguageHost, languageHost } from "./language-host.js";
import { planNode } from "./node.js";
import { isSupportedNode, withTypeScript } from "./node-features.js";
import { isCompiled, projectFolder, toolsFolder } from "./places.js";
import { planPlugins } from "./plugins.js";
import { runTasks } from "./progress.js";
import { planPulumi, prefetchPulumi } from "./pulumi.js";
import { planTalosctl } from "./talosctl.js";

/** The npm scripts that a new user runs first, and that always need the Pulumi CLI. */
const firstScripts = ["start", "setup", "test"];

/**
 * Installs what Orrery's own code needs to run: Node.js and, in the repository, the npm packages.
 * @param {NodeJS.ProcessEnv} env
 * @param {AbortSignal} signal stops downloads
 * @returns {Promise<{ node: string, env: NodeJS.ProcessEnv }>} the Node.js to use and its environment
 */
export async function setUpNode(env, signal) {
  const node = planNode(isSupportedNode(), env);
  const tasks = [isCompiled ? undefined : dependenciesTask(projectFolder, env), node.task];
  const installed = new AbortController();
  if (!isCompiled && tasks.some(Boolean) && firstScripts.includes(env.npm_lifecycle_event ?? "")) {
    // Only uses the time that npm takes. The build downloads the rest, and reports any error.
    prefetchPulumi(env, installed.signal).catch(() => {});
  }
  await runAll(tasks, env, signal).finally(() => installed.abort());
  const folder = node.file === process.execPath ? undefined : path.dirname(node.file);
  return { node: node.file, env: withPath(withTypeScript(env), folder) };
}

/**
 * Installs the Pulumi CLI, `talosctl` and `kubectl`, and reports progress. Quick and silent if nothing is missing.
 * @param {NodeJS.ProcessEnv} env
 * @param {AbortSignal} signal stops builds and downloads
 * @param {string[]} stackFolders folders with the stack files that will be used
 * @param {boolean} [forLab] whether the program will only use the lab
 * @returns {Promise<NodeJS.ProcessEnv>} the environment in which the tools are found
 */
export async function setUpTools(env, signal, stackFolders, forLab) {
  await runAll(await planTools(env, stackFolders, forLab), env, signal);
  installLanguageHost(env);
  return environmentWithTools(env, stackFolders);
}

/**
 * Installs only `talosctl`, for a command that reads machines before a site exists.
 * @param {NodeJS.ProcessEnv} env
 * @param {AbortSignal} signal stops builds and downloads
 * @param {string} stackFolder folder with the shared stack file
 */
export function setUpTalosctl(env, signal, stackFolder) {
  return runAll(planTalosctl(env, [stackFolder]), env, signal);
}

/**
 * Installs the missing plugins of the providers. The lab needs none.
 * @param {NodeJS.ProcessEnv} env in which the Pulumi CLI is found
 * @param {AbortSignal} signal stops downloads
 * @param {string} project folder in which the CLI runs
 */
export function setUpPlugins(env, signal, project) {
  return runAll(planPlugins(env, project), env, signal);
}

/**
 * Installs Helm before a chart needs it, also after a failed attempt.
 * @param {NodeJS.ProcessEnv} env
 * @param {AbortSignal} signal stops builds and downloads
 */
export async function setUpHelm(env, signal) {
  await runAll([(await planHelm(env)).task], env, signal);
}

/**
 * @param {NodeJS.ProcessEnv} env
 * @param {string[]} stackFolders
 * @param {boolean} [forLab]
 */
export async function isMissingTools(env, stackFolders, forLab) {
  return (await planTools(env, stackFolders, forLab)).some((task) => task !== undefined);
}

/**
 * Returns the environment in which the installed tools are found.
 * @param {NodeJS.ProcessEnv} env
 * @param {string[]} stackFolders
 * @returns {Promise<NodeJS.ProcessEnv>}
 */
export async function environmentWithTools(env, stackFolders) {
  const withKubectl = withPath(env, (await planKubectl(env, stackFolders)).folder);
  const { folder } = await planPulumi(env, stackFolders[0]);
  return {
    ...withPath(withKubectl, folder),
    ORRERY_LANGUAGE_HOST: languageHost,
    ORRERY_TOOLS: toolsFolder(env),
    PULUMI_SKIP_UPDATE_CHECK: "true",
  };
}

/**
 * @param {NodeJS.ProcessEnv} env
 * @param {string[]} stackFolders
 * @param {boolean} [forLab]
 */
async function planTools(env, stackFolders, forLab) {
  const kubectl = forLab ? undefined : (await planKubectl(env, stackFolders)).task;
  return [(await planPulumi(env, stackFolders[0])).task, ...planTalosctl(env, stackFolders, forLab), kubectl];
}

/**
 * @param {(import("./progress.js").Task | undefined)[]} planned
 * @param {NodeJS.ProcessEnv} env
 * @param {AbortSignal} signal
 */
async function runAll(planned, env, signal) {
  const tasks = planned.filter((task) => task !== undefined);
  for (const { title } of tasks) refuseInTests(title, env);
  if (tasks.length > 0) await runTasks(tasks, process.stderr, signal);
}

/**
 * @param {NodeJS.ProcessEnv} env
 * @param {string} [folder] to search first
 */
function withPath(env, folder) {
  return folder ? { ...env, PATH: [folder, env.PATH].join(path.delimiter) } : env;
}
