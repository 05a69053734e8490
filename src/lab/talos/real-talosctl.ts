import { spawnSync } from "node:child_process";
import { run, type ToolResult } from "../../util/run-tool.ts";
import { realTalosctl } from "../tools/offline.js";

/**
 * Runs a real `talosctl`. Secrets must be in files, never in arguments.
 * @param lab folder of the lab whose releases determine the version
 */
export async function runTalosctl(
  talosVersion: string | undefined,
  args: string[],
  cwd: string,
  lab?: string,
): Promise<ToolResult> {
  return run(fileOf(talosVersion, lab), args, { cwd });
}

/** Like {@link runTalosctl}, and returns its output. @throws Error with its message if it fails */
export function runTalosctlNow(talosVersion: string, args: string[], cwd: string, lab: string): string {
  const { status, stdout, stderr, error } = spawnSync(fileOf(talosVersion, lab), args, { cwd, encoding: "utf8" });
  if (status !== 0) throw error ?? new Error(stderr.trim() || stdout.trim());
  return stdout;
}

function fileOf(talosVersion: string | undefined, lab?: string): string {
  const real = realTalosctl({ ...process.env, ORRERY_TALOS_VERSION: talosVersion }, lab);
  if ("problem" in real) throw new Error(real.problem.trim());
  return real.file;
}
