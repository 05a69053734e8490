/** Checksums of a folder's content, in the format of `sha256sum`. */

import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { readText } from "../config/text-file.ts";
import { writeAtomically } from "./write-atomically.ts";

export function sha256(content: string | Buffer): string {
  return createHash("sha256").update(content).digest("hex");
}

export const checksumsFile = "SHA256SUMS";

/** Folder of the project with the hashes of boot images and installers. */
export const imagesFolder = "vendor/images";

export function readChecksums(folder: string): Map<string, string> {
  const path = join(folder, checksumsFile);
  const text = existsSync(path) ? readText(path) : "";
  return new Map([...text.matchAll(/^([0-9a-f]{64}) [ *](.+)$/gm)].map(([, sum = "", name = ""]) => [name, sum]));
}

/**
 * Prefix of container images in the checksums, as in other tools. Installer entries from older Orrery versions have no
 * prefix.
 */
export const imagePrefix = "docker://";

/**
 * Returns the installer images that downstream clusters pin by digest. Entries without the prefix stay unpinned,
 * because a changed image reference would replace the machines.
 */
export function pinnedImages(folder: string): string[] {
  return [...readChecksums(folder)].flatMap(([name, sum]) =>
    name.startsWith(imagePrefix) ? `${name.slice(imagePrefix.length)}@sha256:${sum}` : [],
  );
}

/** Adds a checksum. Reads the file again, because other stacks may have added to it. */
export function recordChecksum(folder: string, name: string, checksum: string): void {
  const all = [...readChecksums(folder).set(name, checksum)].sort(([a], [b]) => (a < b ? -1 : 1));
  writeAtomically(join(folder, checksumsFile), all.map(([each, sum]) => `${sum}  ${each}\n`).join(""));
}
