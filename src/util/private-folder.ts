import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onExit } from "signal-exit";
import { deleteAbandonedFolders, folderPrefix } from "./abandoned-folders.ts";

/** A folder that only this user can read, for tools that require credentials in files. */
export interface PrivateFolder {
  /** Writes a file that only this user can read; returns its path. */
  write(name: string, content: string): Promise<string>;
}

const paths = new Set<string>();
let hasCleanedUp = false;
let unwatch: (() => void) | undefined;

/**
 * Runs `work` with a private folder, and deletes the folder afterwards, even if the process exits or is stopped by a
 * signal. After SIGKILL or a power failure, the next run deletes it.
 */
export async function withPrivateFolder<T>(work: (folder: PrivateFolder, path: string) => Promise<T>): Promise<T> {
  if (!hasCleanedUp) deleteAbandonedFolders();
  hasCleanedUp = true;
  if (paths.size === 0) unwatch = watch();
  const path = mkdtempSync(join(tmpdir(), folderPrefix()));
  paths.add(path);
  try {
    return await work(
      {
        async write(name, content) {
          const file = join(path, name);
          writeFileSync(file, content, { mode: 0o600 });
          return file;
        },
      },
      path,
    );
  } finally {
    rmSync(path, { recursive: true, force: true });
    paths.delete(path);
    if (paths.size === 0) unwatch?.();
  }
}

/** Runs `work` with the path of a file in a private folder, and deletes it afterwards. */
export function withPrivateFile<T>(name: string, content: string, work: (file: string) => Promise<T>): Promise<T> {
  return withPrivateFolder(async ({ write }) => work(await write(name, content)));
}

/**
 * Runs `work` with a variable that gives Pulumi its own temporary folder, because the Kubernetes provider leaves a
 * kubeconfig there each time it starts.
 */
export function withTemporaryFolder<T>(work: (variables: { TMPDIR: string }) => Promise<T>): Promise<T> {
  return withPrivateFolder((_, TMPDIR) => work({ TMPDIR }));
}

/**
 * Deletes the private folders when the process exits or a signal ends it. It listens through `signal-exit`, like
 * Inquirer and other libraries, because a plain signal listener would keep `signal-exit` from ending the process.
 * @returns the function that stops watching
 */
function watch(): () => void {
  const stop = onExit(removeAll);
  // `exit` needs its own listener, because the older `signal-exit` in Pulumi's SDK removes the hook that ours relies
  // on.
  process.on("exit", removeAll);
  return () => {
    stop();
    process.off("exit", removeAll);
  };
}

function removeAll(): void {
  for (const path of paths) rmSync(path, { recursive: true, force: true });
}
