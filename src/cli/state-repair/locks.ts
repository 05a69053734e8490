import { existsSync, readdirSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import { cliWithoutStack } from "../../config/command-name.ts";
import { isRunning } from "../../util/is-running.ts";
import { updateInProgress } from "../backend/cloud-locks.ts";
import type { EngineStack } from "../engine/engine.ts";
import type { Lock } from "../state/locks.ts";

/**
 * Removes the locks of ended processes.
 * @param endedHost machine whose processes are known to have ended
 * @throws Error if a process can still be working on the stack
 */
export async function breakStaleLocks(stack: EngineStack, endedHost?: string): Promise<void> {
  if (stack.canBeInCloud) await cancelStaleUpdate(stack, endedHost);
  const locks = await stack.locks();
  const alive = locks.find((lock) => !isStale(lock) && (lock.hostname !== endedHost || endedHost === hostname()));
  if (alive) throw lockedBy(`process ${alive.pid} of ${alive.username} on ${alive.hostname}`, stack);
  if (locks.length > 0) await stack.cancel();
}

/** Removes the lock of an ended process in Pulumi Cloud. */
async function cancelStaleUpdate(stack: EngineStack, endedHost?: string): Promise<void> {
  const update = updateInProgress(await stack.run(["stack", "history", "--json", "--page-size", "1"]));
  if (!update) return;
  const { kind, startTime, origin } = update;
  if (!origin) throw lockedBy(`the ${kind} that started at ${startTime}`, stack);
  const hasEnded = origin.hostname === hostname() ? !hasEngine(origin) : origin.hostname === endedHost;
  if (!hasEnded) throw lockedBy(`process ${origin.pid} on ${origin.hostname}`, stack);
  await stack.cancel().catch((error: Error) => {
    // The update can have ended in the meantime.
    if (!/already completed/i.test(error.message)) throw error;
  });
}

function lockedBy(holder: string, { name }: EngineStack): Error {
  return new Error(
    `stack "${name}" is locked by ${holder}; wait for it, or if it has ended, run: ${cliWithoutStack("pulumi")} cancel --stack ${name}`,
  );
}

/** Returns whether an Orrery CLI on this machine has an engine. The engine can outlive the program. */
function hasEngine({ pid, agent }: { pid: number; agent: string }): boolean {
  if (!existsSync("/proc/self/cmdline")) return isRunning(pid);
  // Without permission to see the processes of other users, the program itself must have ended.
  if (isRunning(pid) && !existsSync(`/proc/${pid}`)) return true;
  return readdirSync("/proc").some((name) => {
    try {
      return /^\d+$/.test(name) && readFileSync(`/proc/${name}/cmdline`, "utf8").split("\0").includes(agent);
    } catch {
      return false;
    }
  });
}

/** Returns whether the process with the lock has ended. Processes on other machines are treated as running. */
export function isStale(lock: Lock): boolean {
  if (lock.hostname !== hostname()) return false;
  if (!isRunning(lock.pid)) return true;
  // Another program can have the same process ID later.
  try {
    return !readFileSync(`/proc/${lock.pid}/comm`, "utf8").startsWith("pulumi");
  } catch {
    return !isRunning(lock.pid);
  }
}
