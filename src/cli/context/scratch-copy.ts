/**
 * Runs a read-only command in a site whose disk is read-only or full. Such a command still writes to `.orrery`, for
 * example the engine's copies of the stack files, so it gets a temporary copy of that folder.
 */
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  statSync,
  symlinkSync,
  utimesSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { rehearsalFolder } from "../../operations/snapshots/rehearsal.ts";
import { siteFolder } from "../../setup/places.js";
import { deleteAbandonedFolders } from "../../util/abandoned-folders.ts";
import { withPrivateFolder } from "../../util/private-folder.ts";
import { foldersOf, useScratchCopy } from "../project/folders.ts";
import { writeObstacle } from "../project/unwritable.ts";

/** Room for the copies of the stack files, and for the charts of a preview. */
const neededMiB = 16;

/** Folders that can be large, and that such a command never changes. */
const linked = ["lab", "snapshots", "images", rehearsalFolder];

export async function withWritableFolders<T>(
  { folder = siteFolder(), lab = false }: { folder?: string; lab?: boolean },
  run: () => Promise<T>,
): Promise<T> {
  // The command reports a missing site.
  if (folder === undefined || !existsSync(folder)) return run();
  const { project, root, work } = foldersOf(resolve(folder), lab);
  const obstacle = writeObstacle(root, neededMiB) ?? writeObstacle(work, neededMiB);
  // The usual folder for temporary files is often on the same disk as the site.
  const places = [tmpdir(), process.env.XDG_RUNTIME_DIR ?? "", "/dev/shm"];
  // A killed command leaves its copy, with the site's credentials, and other commands only clean up the first place.
  for (const each of places.slice(1)) deleteAbandonedFolders(each);
  const place = obstacle && places.find((each) => existsSync(each) && !writeObstacle(each, neededMiB));
  if (!obstacle || !place) return run();
  process.stderr.write(`note: ${obstacle.message}; using temporary files instead\n`);
  if (place !== tmpdir()) process.env.TMPDIR = place;
  return withPrivateFolder(async (_, copy) => {
    const restore = useScratchCopy({ project, copy });
    try {
      copyFolder(root, foldersOf(project, lab).root, linked);
      return await run();
    } finally {
      restore();
    }
  });
}

/** Unlike `cpSync`, makes the copies writable, and skips the sockets of the lab. */
function copyFolder(source: string, target: string, links: readonly string[] = []): void {
  mkdirSync(target, { recursive: true, mode: 0o700 });
  for (const entry of existsSync(source) ? readdirSync(source, { withFileTypes: true }) : []) {
    const [from, to] = [join(source, entry.name), join(target, entry.name)];
    if (links.includes(entry.name)) symlinkSync(from, to);
    else if (entry.isSymbolicLink()) symlinkSync(readlinkSync(from), to);
    else if (entry.isDirectory()) copyFolder(from, to);
    else if (entry.isFile()) {
      copyFileSync(from, to);
      const { mode, atime, mtime } = statSync(from);
      chmodSync(to, mode | 0o600);
      // The time shows whether saved credentials are older than the state.
      utimesSync(to, atime, mtime);
    }
  }
}
