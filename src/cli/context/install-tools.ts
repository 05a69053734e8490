import { existsSync } from "node:fs";
import {
  environmentWithTools,
  isMissingTools,
  setUpHelm,
  setUpPlugins,
  setUpTalosctl,
  setUpTools,
} from "../../setup/index.ts";
import { SetupError, SetupInterrupted } from "../../setup/run-quietly.ts";
import { fileBackend } from "../backend/cli.ts";
import { backendUrl, hasLogin, isLoginAccepted } from "../backend/login.ts";
import type { ProjectRequest } from "../command-line/arguments.ts";
import type { Command } from "../command-line/command.ts";
import { foldersOf, projectFolder } from "../project/folders.ts";

/**
 * Timeout of the login check before optional tools are installed. In a power failure, a backend can hang for many
 * minutes.
 */
const loginSeconds = 10;

/**
 * Commands that install the provider plugins. Others, such as `restore` and `power-on`, must not wait for a download in
 * an outage.
 */
const commandsWithPlugins = [
  "destroy",
  "doctor",
  "drift",
  "images",
  "import",
  "recover",
  "replace",
  "setup",
  "up",
  "upgrade",
];
const pulumiWithPlugins = ["destroy", "import", "preview", "refresh", "up"];

/** Returns whether a command runs the providers, or prepares for them. `preview` installs its tools itself. */
export function usesPlugins(command: string, [program, ...args]: readonly string[]): boolean {
  if (command !== "exec") return commandsWithPlugins.includes(command);
  return program === "pulumi" && args.some((word) => pulumiWithPlugins.includes(word));
}

/**
 * Installs Helm, for which other commands only wait when they have a chart to render.
 * @throws SetupInterrupted
 */
export function installHelm(): Promise<void> {
  return interruptible((signal) => setUpHelm(process.env, signal));
}

/**
 * Installs the `talosctl` of each release in a folder's shared stack file.
 * @throws SetupError
 */
export function installTalosctl(folder: string): Promise<void> {
  return interruptible((signal) => setUpTalosctl(process.env, signal, folder));
}

/**
 * Builds what the lab needs for this site, before a command that can create objects in it.
 * @throws SetupError if a deployment cannot succeed without it
 */
export async function installLabPrograms(
  command: string,
  request: Partial<ProjectRequest>,
  stacks: string[],
): Promise<void> {
  const deploys = ["setup", "up", "upgrade"].includes(command);
  if (!deploys && !["exec", "recover", "restore"].includes(command)) return;
  const { setUpCrossplane } = await import("../lab/crossplane-program.ts");
  await interruptible((signal) => setUpCrossplane(projectFolder(request), stacks, deploys, signal));
}

async function interruptible(install: (signal: AbortSignal) => Promise<void>): Promise<void> {
  const stopped = new AbortController();
  const stop = (): void => stopped.abort();
  process.on("SIGINT", stop).on("SIGTERM", stop);
  try {
    await install(stopped.signal);
  } catch (error) {
    throw stopped.signal.aborted ? new SetupInterrupted("interrupted") : error;
  } finally {
    process.off("SIGINT", stop).off("SIGTERM", stop);
  }
}

/**
 * Installs the missing tools for a project, and puts them on the PATH of this process. Installs nothing for a command
 * that is not logged in: the command checks its input as usual, and then reports the login.
 * @throws SetupError if a tool is not available, or the user has interrupted the set-up
 */
export async function installTools(
  { folder, lab }: Partial<ProjectRequest>,
  tools?: Command["tools"],
  withPlugins = true,
): Promise<void> {
  if (tools === "none") return;
  const needsLogin = !lab && tools !== "lab" && tools !== "all";
  const project = projectFolder({ folder });
  if (tools === "installed") return void Object.assign(process.env, await environmentWithTools(process.env, [project]));
  const forLab = lab || tools === "lab" || "ORRERY_LAB" in process.env;
  const stopped = new AbortController();
  const stop = () => stopped.abort();
  const install = async (folders: string[]) =>
    Object.assign(process.env, await setUpTools(process.env, stopped.signal, folders, forLab));

  async function isLoggedIn(): Promise<boolean> {
    if (!hasLogin(project) && (await isMissingTools(process.env, []))) return false;
    // Only the CLI can check a token or a bucket, so it is installed first.
    await install([]);
    if (await isLoginAccepted(project, stopped.signal, tools === "optional" ? loginSeconds : undefined)) return true;
    // A state can be in a folder that only the engine's working directory has.
    return existsSync(fileBackend(backendUrl(project), foldersOf(project, false).work)?.folder ?? "");
  }

  process.on("SIGINT", stop).on("SIGTERM", stop);
  try {
    const mustCheck = needsLogin && (await isMissingTools(process.env, [project], forLab));
    if (!mustCheck || (await isLoggedIn())) {
      await install([project]);
      const needsPlugins = withPlugins && !forLab && (!needsLogin || hasLogin(project));
      if (needsPlugins) await setUpPlugins(process.env, stopped.signal, project);
    } else Object.assign(process.env, await environmentWithTools(process.env, [project]));
  } catch (error) {
    if (!stopped.signal.aborted) {
      if (tools !== "optional" || !(error instanceof SetupError)) throw error;
      process.stderr.write(`warning: continuing without a tool: ${error.message}\n`);
      Object.assign(process.env, await environmentWithTools(process.env, [project]));
    }
  } finally {
    process.off("SIGINT", stop).off("SIGTERM", stop);
  }
  if (stopped.signal.aborted) throw new SetupInterrupted("interrupted");
}
