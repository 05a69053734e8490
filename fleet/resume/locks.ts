import { existsSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import type { EngineStack } from "../engine.ts";

/** A lock of a self-managed backend, such as files or S3. Pulumi Cloud ends the updates of lost engines itself. */
export interface Lock {
  pid: number;
  hostname: string;
  username: string;
}

/**
 * Returns the locks in an error message of the CLI.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/backend/diy/lock.go (`checkForLock`).
 */
export function locksIn(message: string): Lock[] {
  const lines = message.matchAll(/: created by (.*)@([^@\s]*) \(pid (\d+)\) at /g);
  return [...lines].map(([, username = "", hostname = "", pid]) => ({ pid: Number(pid), hostname, username }));
}

/**
 * Removes the locks of ended processes.
 * @param endedHost machine whose processes are known to have ended
 * @throws Error if a process can still be working on the stack
 */
export async function breakStaleLocks(stack: EngineStack, endedHost?: string): Promise<void> {
  const locks = locksIn(await stack.tryLock());
  const alive = locks.find((lock) => !isStale(lock) && (lock.hostname !== endedHost || endedHost === hostname()));
  if (alive) {
    throw new Error(
      `stack "${stack.name}" is locked by process ${alive.pid} of ${alive.username} on ${alive.hostname}; ` +
        `wait for it, or if it has ended, run: pulumi cancel --stack ${stack.name}`,
    );
  }
  if (locks.length > 0) await stack.cancel();
}

/** Returns whether the process with the lock has ended. Processes on other machines are treated as running. */
export function isStale(lock: Lock): boolean {
  if (lock.hostname !== hostname()) return false;
  const command = `/proc/${lock.pid}/comm`;
  if (existsSync("/proc/self/comm")) {
    // Another program can have the same process ID later.
    return !existsSync(command) || !readFileSync(command, "utf8").startsWith("pulumi");
  }
  try {
    process.kill(lock.pid, 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ESRCH";
  }
}
