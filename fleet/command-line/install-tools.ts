import { existsSync } from "node:fs";
import { environmentWithTools, isMissingTools, setUpTools } from "../../tools/setup/index.js";
import { SetupError } from "../../tools/setup/run-quietly.js";
import { backendUrl, hasLogin } from "../backend/login.ts";
import { fileBackend, runCli } from "../engine/cli.ts";
import { foldersOf, projectFolder } from "../project/folders.ts";

interface Needs {
  folder?: string;
  lab?: boolean;
  /** Whether the command reads a state. @default true, except in the lab */
  needsLogin?: boolean;
}

/**
 * Installs the missing tools for a project, and puts them on the PATH of this process. Installs nothing for a command
 * that is not logged in: the command checks its input as usual, and then reports the login.
 * @throws SetupError if a tool is not available, or the user has interrupted the set-up
 */
export async function installTools({ folder, lab = false, needsLogin = !lab }: Needs): Promise<void> {
  const project = projectFolder({ folder });
  const forLab = lab || "ORRERY_LAB" in process.env;
  const stopped = new AbortController();
  const stop = () => stopped.abort();
  const install = async (folders: string[]) =>
    Object.assign(process.env, await setUpTools(process.env, stopped.signal, folders, forLab));

  async function isLoggedIn(): Promise<boolean> {
    if (!hasLogin(project) && (await isMissingTools(process.env, []))) return false;
    // Only the CLI can check a token or a bucket, so it is installed first.
    await install([]);
    return runCli(["whoami"], project).then(
      () => true,
      // A state of an earlier version can be in a folder that only the engine's working directory has.
      () => existsSync(fileBackend(backendUrl(project), foldersOf(project, false).work)?.folder ?? ""),
    );
  }

  process.on("SIGINT", stop).on("SIGTERM", stop);
  try {
    const mustCheck = needsLogin && (await isMissingTools(process.env, [project], forLab));
    if (!mustCheck || (await isLoggedIn())) await install([project]);
    else Object.assign(process.env, await environmentWithTools(process.env));
  } catch (error) {
    if (!stopped.signal.aborted) throw error;
  } finally {
    process.off("SIGINT", stop).off("SIGTERM", stop);
  }
  if (stopped.signal.aborted) throw new SetupError("interrupted");
}
