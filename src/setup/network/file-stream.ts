import type { WriteStream } from "node:fs";
import { createWriteStream, openSync } from "node:fs";

/**
 * Creates a file immediately, and returns a stream that writes to it. `createWriteStream` alone creates its file later, which
 * can be after a failed pipeline has returned and its caller has deleted the file or the folder.
 * @param mode by default, only this user can read the file
 */
export function fileStream(path: string, mode = 0o600): WriteStream {
  return createWriteStream(path, { fd: openSync(path, "w", mode) });
}
