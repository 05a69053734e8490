/** Names private folders after their process, so that a later run can delete the credentials of a killed one. */
import { lstatSync, readdirSync, readlinkSync, rmSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { sha256 } from "./checksums.ts";
import { isRunning } from "./is-running.ts";
import { ownProcesses } from "./own-processes.ts";

/**
 * Returns the name prefix of a process's private folders. The checksum proves that Orrery has created the folder on
 * this host and in this PID namespace, because containers and hosts can share a temporary folder.
 */
export function folderPrefix(pid: number = process.pid): string {
  return `orrery-${pid}-${sha256(`private folder ${pid} ${processScope()}`).slice(0, 10)}-`;
}

function processScope(): string {
  try {
    return `${hostname()} ${readlinkSync("/proc/self/ns/pid")}`;
  } catch {
    // Without /proc, as on macOS, only the platform is used: macOS has no containers, and its host name changes with
    // the network.
    return process.platform;
  }
}

/** Deletes this user's private folders whose process has ended, unless a tool that it has started still uses them. */
export function deleteAbandonedFolders(place: string = tmpdir()): void {
  try {
    const ended = readdirSync(place).filter((name) => isOfEndedProcess(place, name));
    const running = (ended.length > 0 && ownProcesses()) || [];
    for (const name of ended) {
      if (!running.some(({ text }) => text.includes(name))) rmSync(join(place, name), { recursive: true, force: true });
    }
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    // The temporary folder can be missing or unreadable.
    if (code === "ENOENT" || code === "EACCES") return;
    process.stderr.write(`warning: cannot delete the credentials that a killed run has left in ${place}: ${message}\n`);
  }
}

function isOfEndedProcess(place: string, name: string): boolean {
  const [, prefix, pid] = /^(orrery-([1-9]\d{0,8})-[0-9a-f]{10}-)\w{6}$/.exec(name) ?? [];
  if (!prefix || prefix !== folderPrefix(Number(pid)) || isRunning(Number(pid))) return false;
  const found = lstatSync(join(place, name), { throwIfNoEntry: false });
  return found?.isDirectory() === true && found.uid === process.getuid?.();
}
