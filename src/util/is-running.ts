import { readFileSync } from "node:fs";

/** Returns whether a process runs on this computer, even if it belongs to another user. */
export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EPERM") return false;
  }
  return !isZombie(pid);
}

/**
 * An ended process keeps its PID until it is reaped. For an orphan that can take seconds, and in a container without an
 * init process it never happens.
 * @returns false if the state is unknown, as on a system without /proc
 */
function isZombie(pid: number): boolean {
  try {
    return /^State:\s+[ZX]/m.test(readFileSync(`/proc/${pid}/status`, "utf8"));
  } catch {
    return false;
  }
}
