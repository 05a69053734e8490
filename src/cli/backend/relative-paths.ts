/**
 * The Pulumi CLI resolves relative paths in its working directory. The Orrery CLI starts it in `.orrery/work`, so it
 * makes them absolute first.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/backend/diy/backend.go (`massageBlobPath`).
 */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { Folders } from "../project/folders.ts";
import { fileBackend, reportedUrl } from "./cli.ts";
import { chooseBackend, warnOfLeftState } from "./hidden-state.compat.ts";
import { checkLocalBackend } from "./local-backend.ts";
import { backendUrl, credentialsFile } from "./login.ts";

/**
 * Sets the variables of this process with which the CLI finds the same state as plain `pulumi` in the project's folder.
 * @throws Error if the backend has two states
 */
export async function resolveBackend(
  { project, work }: Folders,
  warn: (text: string) => void = (text) => void process.stderr.write(`warning: ${text}\n`),
): Promise<void> {
  checkLocalBackend(project);
  resolveVariables();
  const url = backendUrl(work) ?? (existsSync(credentialsFile()) ? await reportedUrl(project, work) : undefined);
  const [own, earlier] = [fileBackend(url, project), fileBackend(url, work)];
  const used = own?.isRelative && earlier ? chooseBackend(own, earlier, warn) : own;
  if (used?.isRelative) process.env.PULUMI_BACKEND_URL = `${pathToFileURL(used.folder).href}${used.query}`;
  warnOfLeftState(used, work, warn);
}

function resolveVariables(): void {
  for (const name of ["PULUMI_HOME", "PULUMI_CREDENTIALS_PATH", "PULUMI_CONFIG_PASSPHRASE_FILE"]) {
    const path = process.env[name];
    // A passphrase file that only exists in the engine's folder still works.
    if (path && (!name.endsWith("_FILE") || existsSync(path))) process.env[name] = resolve(path);
  }
}
