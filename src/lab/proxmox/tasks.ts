import { messageOf } from "../../model/message.ts";
import type { World } from "../world/world.ts";
import { TaskError } from "./errors.ts";

const workersPerHost = 3;

interface Task {
  host: string;
  /** `qmcreate`, `qmstart`, `imgcopy`, ... */
  type: string;
  /** VM ID, file or empty. */
  subject: string;
  seconds: number;
  /** Files and VMs that the task locks. @default none */
  locks?: string[];
}

/** Returns a function that runs tasks in virtual time: at most three in parallel on each host, and one per lock. */
export function taskRunner(world: World) {
  /** Occupied workers by their host, and locks. */
  const held: string[] = [];
  const waiting: (() => void)[] = [];

  async function acquire(name: string, count: number): Promise<void> {
    const isFree = () => held.filter((other) => other === name).length < count;
    while (!isFree()) await new Promise<void>((resolve) => waiting.push(resolve));
    held.push(name);
  }

  /**
   * Executes the work at the end of the task's duration.
   * @throws Error with the error of the work
   */
  return async function run<T>({ host, type, subject, seconds, locks = [] }: Task, work: () => T): Promise<T> {
    await acquire(host, workersPerHost);
    // Locks are acquired in a fixed order to prevent deadlocks.
    for (const lock of locks.toSorted()) await acquire(lock, 1);
    try {
      world.record("task.start", host, { type, subject });
      await world.clock.sleep(seconds * 1000);
      const result = work();
      world.record("task.end", host, { type, subject });
      return result;
    } catch (error) {
      const reason = messageOf(error);
      world.record("task.failed", host, { type, subject, reason });
      throw new TaskError(`UPID:${host}:${type}:${subject}`, reason);
    } finally {
      for (const name of [host, ...locks]) held.splice(held.indexOf(name), 1);
      for (const wake of waiting.splice(0)) wake();
    }
  };
}
