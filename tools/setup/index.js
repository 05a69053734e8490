import path from "node:path";
import { dependenciesTask } from "./dependencies.js";
import { planNode } from "./node.js";
import { isCompiled, projectFolder, toolsFolder } from "./places.js";
import { runTasks } from "./progress.js";
import { planPulumi } from "./pulumi.js";
import { planTalosctl } from "./talosctl.js";

/**
 * Installs what Orrery's own code needs to run: Node.js and, in the repository, the npm packages.
 * @param {NodeJS.ProcessEnv} env
 * @param {AbortSignal} signal stops downloads
 * @returns {Promise<{ node: string, env: NodeJS.ProcessEnv }>} the Node.js to use and its environment
 */
export async function setUpNode(env, signal) {
  const node = planNode(process.versions.node, env);
  await runAll([isCompiled ? undefined : dependenciesTask(projectFolder, env), node.task], signal);
  return { node: node.file, env: withPath(env, node.file === process.execPath ? undefined : path.dirname(node.file)) };
}

/**
 * Installs the Pulumi CLI and `talosctl`, and reports progress. Quick and silent if nothing is missing.
 * @param {NodeJS.ProcessEnv} env
 * @param {AbortSignal} signal stops builds and downloads
 * @param {string[]} stackFolders folders with the stack files that will be used
 * @param {boolean} [forLab] whether the program will only use the lab
 * @returns {Promise<NodeJS.ProcessEnv>} the environment in which the tools are found
 */
export async function setUpTools(env, signal, stackFolders, forLab) {
  const pulumi = await planPulumi(env);
  await runAll([pulumi.task, ...planTalosctl(env, stackFolders, forLab)], signal);
  return { ...withPath(env, pulumi.folder), ORRERY_TOOLS: toolsFolder(env), PULUMI_SKIP_UPDATE_CHECK: "true" };
}

/**
 * @param {(import("./progress.js").Task | undefined)[]} planned
 * @param {AbortSignal} signal
 */
async function runAll(planned, signal) {
  const tasks = planned.filter((task) => task !== undefined);
  if (tasks.length > 0) await runTasks(tasks, process.stderr, signal);
}

/**
 * @param {NodeJS.ProcessEnv} env
 * @param {string} [folder] to search first
 */
function withPath(env, folder) {
  return folder ? { ...env, PATH: [folder, env.PATH].join(path.delimiter) } : env;
}
