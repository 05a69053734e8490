import { readFileSync, statSync } from "node:fs";
import path from "node:path";
import { npmCommand } from "./npm.ts";
import type { Task } from "./progress.ts";
import { runQuietly } from "./run-quietly.ts";

/**
 * Installs the npm packages if they are missing or differ from the lock file.
 * @param folder of the project
 * @returns undefined if they are up to date
 */
export function dependenciesTask(folder: string, env: NodeJS.ProcessEnv): Task | undefined {
  // npm writes its own copy of the lock file last, so an interrupted installation has none.
  const installed = modified(path.join(folder, "node_modules", ".package-lock.json"));
  if (installed !== undefined && installed >= (modified(path.join(folder, "package-lock.json")) ?? 0)) return undefined;
  if (installed !== undefined && hasLockedVersions(folder)) return undefined;
  return {
    title: "npm packages",
    async run(report, signal) {
      report("npm ci");
      const npm = npmCommand(env);
      // The user's settings can omit both, but `init` needs esbuild, whose binary is an optional package.
      const groups = ["--include=dev", "--include=optional"];
      const args = [...npm.args, "ci", ...groups, "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
      await runQuietly(npm.file, args, { cwd: folder, env, signal, what: "npm ci" });
    },
  };
}

/**
 * Returns whether the installed packages are those of the lock file, which Git also touches without changing a version.
 */
function hasLockedVersions(folder: string): boolean {
  try {
    const [locked, installed] = ["package-lock.json", "node_modules/.package-lock.json"].map(
      (file) => JSON.parse(readFileSync(path.join(folder, file), "utf8")).packages,
    );
    return Object.keys({ ...locked, ...installed }).every(
      (name) =>
        name === "" || (name in installed ? installed[name].version === locked[name].version : locked[name].optional),
    );
  } catch {
    return false;
  }
}

function modified(file: string): number | undefined {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs;
}
