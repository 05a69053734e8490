import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { resolve } from "node:path";
import { promisify } from "node:util";

/** Prevents an unnecessary network request of the CLI. */
export const noUpdateCheck = { PULUMI_SKIP_UPDATE_CHECK: "1" };

/**
 * Runs the Pulumi CLI and returns its output. Unlike the Automation API, this does not load the SDK, and keeps the secrets
 * of an exported state encrypted.
 * @param folder with the project file
 * @param input its standard input
 */
export async function runCli(
  args: string[],
  folder: string,
  env: Record<string, string> = {},
  input = "",
): Promise<string> {
  const running = promisify(execFile)("pulumi", [...args, "--non-interactive"], {
    cwd: folder,
    env: { ...process.env, ...noUpdateCheck, ...env },
    maxBuffer: Number.POSITIVE_INFINITY,
  });
  // If the CLI ends before it has read everything, its own error says why.
  running.child.stdin?.on("error", () => {}).end(input);
  const { stdout } = await running.catch(({ stderr, message }: Error & { stderr?: string }) => {
    throw new Error(`pulumi ${args.slice(0, 2).join(" ")} failed: ${stderr?.trim() || message}`);
  });
  return stdout;
}

/**
 * Returns the folder of the file backend that the user is logged in to; undefined for other backends. Without a login, the
 * first command for a stack reports the error.
 * @param project folder with the project file, which can set the backend
 */
export async function backendFolder(project: string): Promise<string | undefined> {
  const { url = "" } = JSON.parse(await runCli(["whoami", "--json"], project).catch(() => "{}"));
  const path = /^file:\/\/([^?]+)/.exec(url)?.[1]?.replace(/^~/, homedir());
  const folder = path && resolve(project, path);
  return folder && existsSync(folder) ? folder : undefined;
}
