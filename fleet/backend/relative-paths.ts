/**
 * The Pulumi CLI resolves relative paths in its working directory. The fleet program starts it in `.orrery/work`, so it
 * makes them absolute first.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/backend/diy/backend.go (`massageBlobPath`).
 */
import { existsSync, globSync, readFileSync, realpathSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { type FileBackend, fileBackend, reportedUrl } from "../engine/cli.ts";
import type { Folders } from "../project/folders.ts";
import { checkLocalBackend } from "./local-backend.ts";
import { backendUrl, credentialsFile } from "./login.ts";

const manual = "docs/fleet.md#a-state-in-a-relative-folder";

/**
 * Sets the variables of this process with which the CLI finds the same state as plain `pulumi` in the project's folder.
 * Earlier versions resolved the backend in `.orrery/work`. A state there stays in use until the user moves it.
 * @throws Error if both places have deployed stacks
 */
export async function resolveBackend(
  { project, work }: Folders,
  warn: (text: string) => void = (text) => void process.stderr.write(`warning: ${text}\n`),
): Promise<void> {
  checkLocalBackend(project);
  resolveVariables();
  const url = backendUrl(work) ?? (existsSync(credentialsFile()) ? await reportedUrl(project, work) : undefined);
  const [own, earlier] = [fileBackend(url, project), fileBackend(url, work)];
  const used = own?.isRelative && earlier ? choose(own, earlier, warn) : own;
  if (used?.isRelative) process.env.PULUMI_BACKEND_URL = `${pathToFileURL(used.folder).href}${used.query}`;
  // The user can have left `file://.` for another backend.
  const left = used && isSame(used.folder, work) ? [] : deployedIn(work);
  if (left.length > 0) warn(`${join(work, ".pulumi")} has another state of ${left.join(", ")}; see ${manual}`);
}

function choose(own: FileBackend, earlier: FileBackend, warn: (text: string) => void): FileBackend {
  if (isSame(own.folder, earlier.folder)) return own;
  const [hidden, visible] = [earlier, own].map(({ folder }) => deployedIn(folder)) as [string[], string[]];
  const [from, to] = [earlier, own].map(({ folder }) => join(folder, ".pulumi"));
  if (hidden.length > 0 && visible.length > 0) {
    throw new Error(
      `the backend has two states: pulumi has deployed ${visible.join(", ")} in ${to}, and an earlier version of ` +
        `Orrery ${hidden.join(", ")} in ${from}; do not delete either before you have merged them: ${manual}`,
    );
  }
  if (hidden.length > 0) {
    warn(
      `the state of ${hidden.join(", ")} is in ${from}, where plain pulumi does not find it; ` +
        `do not delete that folder, but move it to ${to}: ${manual}`,
    );
  }
  return hidden.length > 0 ? earlier : own;
}

function resolveVariables(): void {
  for (const name of ["PULUMI_HOME", "PULUMI_CREDENTIALS_PATH", "PULUMI_CONFIG_PASSPHRASE_FILE"]) {
    const path = process.env[name];
    // A passphrase file that only exists in the engine's folder still works.
    if (path && (!name.endsWith("_FILE") || existsSync(path))) process.env[name] = resolve(path);
  }
}

function isSame(one: string, other: string): boolean {
  return one === other || (existsSync(one) && existsSync(other) && realpathSync(one) === realpathSync(other));
}

/** Returns the stacks of a file backend that have resources. `stack init` and a preview leave empty ones. */
export function deployedIn(folder: string): string[] {
  const stacks = join(folder, ".pulumi", "stacks");
  const files = globSync(["*.json{,.gz,.zst}", "*/*.json{,.gz,.zst}"], { cwd: stacks });
  const names = files
    .filter((file) => hasResources(join(stacks, file)))
    .map((file) => file.replace(/^.*\/|\.json.*/g, ""));
  return [...new Set(names)].sort();
}

function hasResources(file: string): boolean {
  try {
    const { resources = [], pending_operations = [] } = JSON.parse(readFileSync(file, "utf8")).checkpoint.latest ?? {};
    return resources.length + pending_operations.length > 0;
  } catch {
    // A compressed or damaged state can have some.
    return true;
  }
}
