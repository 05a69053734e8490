import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { resolve } from "node:path";
import { unescape as decoded } from "node:querystring";
import { promisify } from "node:util";
import { orrery } from "../../config/command-name.ts";
import { observe } from "../../model/observation.ts";
import { cliOverrides } from "./cli-settings.ts";
import { hasLogin } from "./login.ts";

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
    env: { ...process.env, ...cliOverrides(), ...env },
    maxBuffer: Number.POSITIVE_INFINITY,
  });
  // If the CLI ends before it has read everything, its own error says why.
  running.child.stdin?.on("error", () => {}).end(input);
  const { stdout } = await running.catch(({ stderr, message, code }: NodeJS.ErrnoException & { stderr?: string }) => {
    if (code === "ENOENT" && !hasLogin(folder, { ...process.env, ...env })) {
      throw new Error(
        `not logged in to a backend of Pulumi, so its CLI was not installed; ${orrery("setup")} installs it`,
      );
    }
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
  const { folder } = fileBackend(await reportedUrl(project), project) ?? {};
  return folder && existsSync(folder) ? folder : undefined;
}

/** Returns the URL of the backend as the CLI reports it, in the first of the folders in which it can open the backend. */
export async function reportedUrl(...folders: string[]): Promise<string | undefined> {
  for (const folder of folders) {
    const answer = await observe(() => runCli(["whoami", "--json"], folder));
    const url = answer.isKnown && JSON.parse(answer.value).url;
    if (url) return url;
  }
  return undefined;
}

export interface FileBackend {
  folder: string;
  /** Empty, or starts with `?`. */
  query: string;
  isRelative: boolean;
}

/**
 * Returns the parts of a URL with `file://`; undefined for other backends.
 * @param cwd working directory of the CLI
 */
export function fileBackend(url: string | undefined, cwd: string): FileBackend | undefined {
  const [, path, query = ""] = /^file:\/\/([^?]*)(.*)/.exec(url ?? "") ?? [];
  if (path === undefined) return undefined;
  return { folder: resolve(cwd, decoded(path).replace(/^~/, homedir())), query, isRelative: !/^[~/]/.test(path) };
}
