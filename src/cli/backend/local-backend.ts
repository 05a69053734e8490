/**
 * The backend that `init` creates for a user without a login. `Pulumi.yaml` names its folder, so that a copy of the site on
 * another machine fails instead of starting a second state. The folder is outside the site, where Git cannot reach it.
 */
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { orrery } from "../../config/command-name.ts";
import { isRehearsal } from "../../operations/snapshots/rehearsal.ts";
import { sharedStack } from "../../program/names.ts";
import { projectSettings } from "../project/project-settings.ts";
import { fileBackend, runCli } from "./cli.ts";
import { DamagedState, damagedStates } from "./damaged-states.ts";
import { productionBackendOf } from "./rehearsal-backend.ts";
import { StateFolder } from "./state-folder.ts";

const manual = "docs/state.md";

/** Returns a URL that no other site has, even if its project has the same name. */
export function newBackendUrl(projectName: string): string {
  return `file://~/.orrery/sites/${projectName}-${randomBytes(4).toString("hex")}/state`;
}

/** Returns the folder with the state and the passphrase; undefined if the site has another backend. */
export function localBackendOf(project: string): string | undefined {
  try {
    return folderOf(productionBackendOf(project) ?? String(projectSettings(project).backend?.url));
  } catch {
    // The commands that need the project file report its errors. `support` and `shutdown` continue without it.
    return undefined;
  }
}

function folderOf(url: string): string | undefined {
  const [, path] = /^file:\/\/~\/(\.orrery\/sites\/[\w.-]+)\/state$/.exec(url) ?? [];
  return path && join(homedir(), path);
}

/** Creates the folder and, unless the user has set one, a passphrase. */
export function createLocalBackend(url: string, env: NodeJS.ProcessEnv = process.env): void {
  const folder = folderOf(url);
  if (!folder) throw new TypeError(`${url} is not a local backend`);
  mkdirSync(join(folder, "state"), { recursive: true, mode: 0o700 });
  if (env.PULUMI_CONFIG_PASSPHRASE || env.PULUMI_CONFIG_PASSPHRASE_FILE) return;
  writeFileSync(join(folder, "passphrase"), `${randomBytes(32).toString("base64")}\n`, { mode: 0o600, flag: "wx" });
}

/** Sets the variables with which the CLI opens the site's local backend, if it has one. */
export function useLocalBackend(project: string, env: NodeJS.ProcessEnv = process.env): void {
  const folder = localBackendOf(project);
  if (!folder) return;
  // The Pulumi CLI would resolve `~` to the home folder of the user's account, and ignore `HOME`.
  env.PULUMI_BACKEND_URL ||= pathToFileURL(join(folder, "state")).href;
  if (!existsSync(join(folder, "passphrase"))) return;
  // The passphrase of another project would encrypt a new stack, which could then not read `shared`.
  delete env.PULUMI_CONFIG_PASSPHRASE;
  env.PULUMI_CONFIG_PASSPHRASE_FILE = join(folder, "passphrase");
}

/** Returns what to do about a missing or wrong passphrase. Plain `pulumi` asks for a new one instead of using the saved one. */
export function passphraseHint({ PULUMI_CONFIG_PASSPHRASE_FILE: file = "" }: NodeJS.ProcessEnv = process.env): string {
  const hint = "set PULUMI_CONFIG_PASSPHRASE_FILE or PULUMI_CONFIG_PASSPHRASE to the passphrase of the stack's secrets";
  if (!/\/\.orrery\/sites\/[^/]+\/passphrase$/.test(file)) return hint;
  return `if you have created the stacks with your own passphrase, rename ${file} (do not delete it) and ${hint}`;
}

/** Returns why the site's local backend cannot be used; undefined if it can, or if the site has another one. */
export function localBackendProblem(
  project: string,
  { PULUMI_BACKEND_URL: url }: NodeJS.ProcessEnv = process.env,
): { message: string; hint: string } | undefined {
  const folder = localBackendOf(project);
  if (!folder || isRehearsal()) return undefined;
  if (url && fileBackend(url, project)?.folder !== join(folder, "state")) {
    return {
      message: "PULUMI_BACKEND_URL names another backend than Pulumi.yaml, so the site would get a second state",
      hint: `unset the variable, or move the state: ${manual}`,
    };
  }
  if (existsSync(join(folder, "state"))) return undefined;
  return {
    message: `the state of this site belongs in ${folder}, but this machine does not have it`,
    hint: `run ${orrery("recover --key <file>")}, or restore that folder from a backup; if you have none, or want to use the site on several machines, see ${manual}`,
  };
}

/** @throws Error if the site has a local backend that cannot be used */
export function checkLocalBackend(project: string): void {
  const problem = localBackendProblem(project);
  if (problem) throw new Error(`${problem.message}; ${problem.hint}`);
}

/** Creates a stack that the local backend lacks. In any other backend, a missing stack can mean a wrong login. */
export async function createLocalStack(project: string, stack: string): Promise<void> {
  const folder = localBackendOf(project);
  if (!folder) return;
  checkLocalBackend(project);
  const listed = await runCli(["stack", "ls", "--json"], project).catch((error: unknown) => {
    const [damage] = damagedStates(join(folder, "state"), String(projectSettings(project).name));
    throw damage ? new DamagedState(damage) : error;
  });
  const stacks: { name: string }[] = JSON.parse(listed);
  if (stacks.some(({ name }) => name === stack)) return;
  const readShared = async () => StateFolder.find(project, process.env)?.state(sharedStack);
  // Imported on demand, because every command loads this file.
  const { createWithSharedSalt } = await import("./shared-salt.ts");
  await createWithSharedSalt({ name: stack, folder: project, readShared }, () =>
    runCli(["stack", "init", stack, "--no-select"], project),
  );
}
