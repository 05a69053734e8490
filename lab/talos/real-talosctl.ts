import { run, type ToolResult } from "../../machines/tools/run-tool.ts";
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
  const real = realTalosctl({ ...process.env, ORRERY_TALOS_VERSION: talosVersion }, lab);
  if ("problem" in real) throw new Error(real.problem.trim());
  return run(real.file, args, { cwd });
}
