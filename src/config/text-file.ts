/** Reads the text files that users write: stack files, patches, `Pulumi.yaml`, keys, kubeconfigs and others. */
import { isUtf8 } from "node:buffer";
import { closeSync, fstatSync, openSync, readFileSync } from "node:fs";

export const notUtf8 = "is not UTF-8 text; save it as UTF-8";

/** Far more than any of these files needs. Stack files and patches have lower limits, with their own messages. */
export const largestMiB = 64;

/** Thrown for a file that cannot be read as text, because of its encoding or its size. */
export class EncodingError extends Error {}

/**
 * Returns the text without a byte order mark, unless `keepMark` is set for a file that is written back.
 * @throws EncodingError if the file is not UTF-8 or too large, or the error of the file system
 */
export function readText(path: string, { keepMark = false } = {}): string {
  const bytes = readBytes(path);
  // Without a byte order mark, English text in UTF-16 is valid UTF-8 with null bytes.
  if (!isUtf8(bytes) || bytes.includes(0)) throw new EncodingError(`${path} ${notUtf8}`);
  return new TextDecoder("utf-8", { ignoreBOM: keepMark }).decode(bytes);
}

function readBytes(path: string): Buffer {
  const file = openSync(path, "r");
  try {
    if (fstatSync(file).size > largestMiB * 2 ** 20) {
      throw new EncodingError(`${path} is larger than ${largestMiB} MiB; check that it is the right file`);
    }
    return readFileSync(file);
  } finally {
    closeSync(file);
  }
}
