import { execFile } from "node:child_process";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import type { automation } from "@pulumi/pulumi";
import { isCompiled, projectFolder } from "../../setup/places.js";
import type { RunOutcome, StackOutcome } from "../summary/outcome.ts";

export interface StatusOptions {
  /** Time to wait until the cluster is healthy. @default it is checked once */
  waitSeconds?: number;
  /** Folder with the stack files. @default the `workDir` of the stack */
  folder?: string;
}

/** The entry of a stack in `orrery status --strict --json`. Contains no secrets. */
export interface StackStatus extends Omit<StackOutcome, symbol> {
  /** True if the stack is deployed, and its nodes, add-ons and backups are healthy. */
  ok: boolean;
}

const command = join(projectFolder, "src", "cli", `main.${isCompiled ? "js" : "ts"}`);

/**
 * Returns the health of a stack. The command runs in a child process with the stack's `envVars`, because it sets
 * environment variables and handles signals.
 * @throws Error if the stack files are invalid, or the backend cannot be opened
 */
export async function status(stack: automation.Stack, options: StatusOptions = {}): Promise<StackStatus> {
  const { workDir, envVars, pulumiHome } = stack.workspace;
  const { waitSeconds, folder = workDir } = options;
  const [name = "", ...owners] = stack.name.split("/").reverse();
  const env: NodeJS.ProcessEnv = {
    ...process.env,
    ...envVars,
    ...(pulumiHome && { PULUMI_HOME: pulumiHome }),
    ...(owners.length > 0 && { PULUMI_DEFAULT_ORGANIZATION: owners.at(-1) }),
  };
  // `exec --lab` sets it to `.orrery/lab/work` in the site.
  const work = env.ORRERY_LAB_WORK;
  const args = [
    ...["status", name, "--strict", "--json"],
    ...(work ? ["--lab", "--folder", resolve(work, "../../..")] : ["--folder", resolve(folder)]),
    ...(waitSeconds === undefined ? [] : ["--wait", "--timeout", String(waitSeconds)]),
  ];
  const running = promisify(execFile)(process.execPath, [command, ...args], {
    env,
    maxBuffer: Number.POSITIVE_INFINITY,
  });
  // The command also fails for an unhealthy cluster, and then still prints the result.
  const { stdout, stderr } = await running.catch((error: Error & { stdout?: string; stderr?: string }) => ({
    stdout: error.stdout,
    stderr: error.stderr || error.message,
  }));
  const outcome: RunOutcome | undefined = stdout ? JSON.parse(stdout) : undefined;
  const found = outcome?.stacks.find((each) => each.stack === name);
  if (!outcome || !found)
    throw new Error(`cannot read the status of ${name}: ${stderr.trim().replace(/^error: /, "")}`);
  return { ok: outcome.ok, ...found };
}
