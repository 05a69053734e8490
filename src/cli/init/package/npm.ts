import { npmCommand } from "../../../setup/npm.ts";
import { runQuietly } from "../../../setup/run-quietly.ts";

/** Runs a command of npm in a folder, without install scripts. It only prints something if it fails. */
export function runNpm(cwd: string, [verb = "", ...args]: string[], signal: AbortSignal): Promise<void> {
  const npm = npmCommand(process.env);
  const flags = [
    "--prefix=.",
    "--ignore-scripts",
    "--no-audit",
    "--no-fund",
    "--no-update-notifier",
    "--loglevel=error",
  ];
  const options = { cwd, env: process.env, signal, what: `npm ${verb}` };
  return runQuietly(npm.file, [...npm.args, verb, ...args, ...flags], options);
}
