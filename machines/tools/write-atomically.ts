import { mkdirSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";

/**
 * Writes a file so that other processes see all of its new content, or none of it. A symbolic link stays one.
 * @param mode applies from the first byte, regardless of the umask. @default that of the existing file, or the usual one
 * @param fsync can be false for a file that does not have to survive a power failure
 */
export function writeAtomically(path: string, content: Buffer | string, mode?: number, { fsync = true } = {}): void {
  // Loaded on demand, because `--help` imports this file too.
  const writeFileAtomic: typeof import("write-file-atomic") = createRequire(import.meta.url)("write-file-atomic");
  mkdirSync(dirname(path), { recursive: true });
  // The library ignores a short write, so a full disk would replace the file with a part of the content.
  writeFileAtomic.sync(path, "", { mode, fsync, tmpfileCreated: (temporary) => writeFileSync(temporary, content) });
}
