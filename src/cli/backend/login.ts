/**
 * Reads the login of Pulumi, mostly without its CLI, which may not be installed yet.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/workspace (`GetCurrentCloudURL`), sdk/go/common/workspace/creds.go.
 */
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { projectSettings } from "../project/project-settings.ts";
import { cliOverrides } from "./cli-settings.ts";

/**
 * Returns the URL of the backend from the environment, the project file or the last `pulumi login`, in this order. It is
 * undefined without any of them, and if the file with the login is encrypted.
 */
export function backendUrl(project: string, env: NodeJS.ProcessEnv = process.env): string | undefined {
  const url = env.PULUMI_BACKEND_URL || projectSettings(project).backend?.url || lastLogin(env);
  return typeof url === "string" && url !== "" ? url : undefined;
}

/** Returns the URL of a backend without credentials and parameters. */
export function shownUrl(url: string | undefined): string {
  return (url ?? "Pulumi Cloud").replace(/\?.*/, "").replace(/\/\/[^/]*@/, "//");
}

/** Returns whether a backend can be Pulumi Cloud, which is the default. */
export function canBeCloud(url: string | undefined): boolean {
  return url === undefined || /^https?:/.test(url);
}

/** Returns whether the CLI has anything to log in with. Only the CLI can check that it is valid. */
export function hasLogin(project: string, env: NodeJS.ProcessEnv = process.env): boolean {
  if (!canBeCloud(backendUrl(project, env))) return true;
  return Boolean(env.PULUMI_ACCESS_TOKEN || env.PULUMI_CREDENTIAL_HELPER) || existsSync(credentialsFile(env));
}

/**
 * Returns whether the CLI can use the backend.
 * @param seconds time for its answer. @default unlimited
 */
export function isLoginAccepted(project: string, signal: AbortSignal, seconds?: number): Promise<boolean> {
  return new Promise((resolve) => {
    const options = {
      cwd: project,
      env: { ...process.env, ...cliOverrides() },
      signal,
      killSignal: "SIGKILL",
    } as const;
    const child = execFile("pulumi", ["whoami", "--non-interactive"], options, (error) => {
      clearTimeout(limit);
      resolve(error === null);
    });
    const limit = seconds && setTimeout(() => child.kill("SIGKILL"), seconds * 1000);
    child.stdin?.end();
  });
}

export function credentialsFile(env: NodeJS.ProcessEnv = process.env): string {
  const folder = env.PULUMI_CREDENTIALS_PATH || env.PULUMI_HOME || join(env.HOME || homedir(), ".pulumi");
  return join(folder, "credentials.json");
}

function lastLogin(env: NodeJS.ProcessEnv): unknown {
  try {
    return JSON.parse(readFileSync(credentialsFile(env), "utf8")).current;
  } catch {
    // The CLI reports a file that it cannot read.
    return undefined;
  }
}
