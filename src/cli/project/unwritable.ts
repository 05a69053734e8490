/** Explains why Orrery cannot write to a folder. */
import { accessSync, constants, existsSync, statfsSync } from "node:fs";
import { dirname } from "node:path";

const obstacles: Readonly<Record<string, { reason: string; hint: string }>> = {
  EROFS: { reason: "its file system is read-only", hint: "mount it read-write" },
  ENOSPC: { reason: "its disk is full", hint: "free up space on that disk" },
  EDQUOT: { reason: "your disk quota is used up", hint: "free up space on that disk" },
  EACCES: { reason: "permission denied", hint: "check its owner and its permissions" },
};

export class Unwritable extends Error {
  readonly hint: string;

  /** @param code one of `obstacles` */
  constructor(path: string, code: string, verb = "write to") {
    super(`cannot ${verb} ${path}: ${obstacles[code]?.reason}`);
    this.hint = obstacles[code]?.hint ?? "";
  }
}

/** Replaces the error of a system call on a file if Orrery knows the way out, and returns any other error as it is. */
export function explainedFileError(error: unknown): unknown {
  const { code = "", path, syscall = "" } = (error ?? {}) as NodeJS.ErrnoException;
  // Starting a program and opening a socket fail with the same codes.
  if (!Object.hasOwn(obstacles, code) || /^(spawn|listen|connect|bind)/.test(syscall)) return error;
  return new Unwritable(path ?? "a file", code, code === "EACCES" ? "access" : "write to");
}

/**
 * Returns why this user cannot create files in a folder, which doesn't have to exist yet; undefined if nothing shows that.
 * @param neededMiB free space below which the disk counts as full
 */
export function writeObstacle(folder: string, neededMiB = 1): Unwritable | undefined {
  if (!existsSync(folder)) return writeObstacle(dirname(folder), neededMiB);
  try {
    accessSync(folder, constants.W_OK);
    const { blocks, bsize, bfree, bavail, files, ffree } = statfsSync(folder);
    // Root can use the reserved blocks. A file system without a limit reports a total of 0.
    const freeMiB = ((process.getuid?.() === 0 ? bfree : bavail) * bsize) / 2 ** 20;
    const isFull = (blocks > 0 && freeMiB < neededMiB) || (files > 0 && ffree === 0);
    return isFull ? new Unwritable(folder, "ENOSPC") : undefined;
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    return Object.hasOwn(obstacles, code) ? new Unwritable(folder, code) : undefined;
  }
}
