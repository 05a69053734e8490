import { globSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { projectSettings } from "../project/project-settings.ts";
import { fileBackend } from "./cli.ts";
import { backendUrl } from "./login.ts";

/**
 * Deletes the incomplete files that a killed engine or a full disk has left around the states of a file backend. Each
 * makes the CLI fail with the error of a parser, even for other stacks, and none has required data. A lock is only
 * incomplete if its process has failed to get it.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/backend/diy (`Lock`, `checkForLock`, `loadStackTags`, `getHistory`).
 * @param cwd working directory of the CLI, with the project file
 */
export function removeTornSidecars(cwd: string, env: NodeJS.ProcessEnv = process.env): void {
  try {
    const backend = fileBackend(backendUrl(cwd, env), cwd);
    if (!backend) return;
    const project = String(projectSettings(cwd).name);
    for (const file of sidecarsIn(join(backend.folder, ".pulumi"), project).filter(isTorn))
      rmSync(file, { force: true });
  } catch {
    // Orrery can still read the states of a read-only backend, and the command reports a broken project file.
  }
}

function sidecarsIn(root: string, project: string): string[] {
  const filesIn = (path: string, pattern: string): string[] =>
    globSync(pattern, { cwd: join(root, path, project) })
      .sort()
      .map((name) => join(root, path, project, name));
  const histories = Map.groupBy(filesIn("history", "*/*.history.json"), (file) => dirname(file));
  return [
    ...filesIn("stacks", "*.{attrs,pulumi-tags}"),
    ...filesIn(join("locks", "organization"), "*/*.{json,tmp}"),
    ...[...histories.values()].flatMap((files) => files.slice(-1)),
  ];
}

function isTorn(file: string): boolean {
  try {
    JSON.parse(readFileSync(file, "utf8"));
    return false;
  } catch (error) {
    // Another process can have released its lock.
    return error instanceof SyntaxError;
  }
}
