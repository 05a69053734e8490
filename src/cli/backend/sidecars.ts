import { globSync, readFileSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { bestEffort } from "../../model/observation.ts";
import { projectSettings } from "../project/project-settings.ts";
import { fileBackend } from "./cli.ts";
import { backendUrl } from "./login.ts";

/** Time in which a running engine fills a file that it has just created empty. */
const writingMs = 10_000;

/**
 * Deletes the incomplete lock, tag, attribute and history files that a killed engine or a full disk has left in a file
 * backend. Each makes the Pulumi CLI fail with a parse error, even for other stacks, and none has required data. A lock
 * file is only incomplete until its process has acquired the lock, so this waits for files that another process may
 * still be writing.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/backend/diy (`Lock`, `checkForLock`, `loadStackTags`, `getHistory`);
 * gocloud.dev, v0.46.0: blob/fileblob (a write fails if its temporary file is gone).
 * @param cwd working directory of the CLI, with the project file
 */
export async function removeTornSidecars(cwd: string, env: NodeJS.ProcessEnv = process.env): Promise<void> {
  const remove = async (): Promise<void> => {
    const backend = fileBackend(backendUrl(cwd, env), cwd);
    if (!backend) return;
    const project = String(projectSettings(cwd).name);
    await Promise.all(sidecarsIn(join(backend.folder, ".pulumi"), project).map(removeIfTorn));
  };
  // Orrery can still read the states of a read-only backend, and the command reports a broken project file.
  await bestEffort(remove());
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

async function removeIfTorn(file: string): Promise<void> {
  // The clock of a file server can be ahead.
  const limit = Date.now() + writingMs;
  while (isTorn(file)) {
    const written = statSync(file, { throwIfNoEntry: false })?.mtimeMs;
    if (written === undefined) return;
    // The engine renames all other files into place, or doesn't need them.
    const isAbandoned = !file.endsWith(".tmp") || Date.now() >= Math.min(written + writingMs, limit);
    if (isAbandoned) return rmSync(file, { force: true });
    await setTimeout(50);
  }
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
