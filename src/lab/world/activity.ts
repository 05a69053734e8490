/** Finds out from Linux's `/proc` whether this process or one of its descendants is computing. */
import { readdirSync, readFileSync } from "node:fs";
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";

/** Real time in which nothing must run, and before the next try if something does, in milliseconds. */
const [quietMs, retryMs] = [1, 4];

export class Activity {
  /** Parent of each process on this machine. */
  private parents = new Map<string, string | undefined>();

  /**
   * Returns whether all processes are waiting. A thread that waits for a core counts as computing, so other load on the
   * machine does not change the answer. Looks twice, because work can move between threads while they are being read.
   */
  async isIdle(): Promise<boolean> {
    const before = this.switches();
    const { idle } = performance.eventLoopUtilization();
    await setTimeout(before === undefined ? retryMs : quietMs);
    return before !== undefined && performance.eventLoopUtilization().idle > idle && this.switches() === before;
  }

  /** Returns the context switches of all other threads; undefined if one of them is running or has just ended. */
  private switches(): string | undefined {
    const counts: string[] = [];
    for (const pid of this.tree().reverse()) {
      const threads = unlessEnded(() => readdirSync(`/proc/${pid}/task`));
      if (!threads) return undefined;
      for (const thread of threads.filter((id) => id !== String(process.pid))) {
        const status = statusOf(`${pid}/task/${thread}`);
        if (!/^State:\s+S/m.test(status)) return undefined;
        counts.push(thread, ...(status.match(/ctxt_switches:.*/g) ?? []));
      }
    }
    return counts.join();
  }

  private tree(): string[] {
    const pids = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
    const parentOf = (pid: string) => this.parents.get(pid) ?? /^PPid:\s+(\d+)/m.exec(statusOf(pid))?.[1];
    this.parents = new Map(pids.map((pid) => [pid, parentOf(pid)]));
    const found = [String(process.pid)];
    for (const parent of found) found.push(...pids.filter((pid) => this.parents.get(pid) === parent));
    return found;
  }
}

function statusOf(path: string): string {
  return unlessEnded(() => readFileSync(`/proc/${path}/status`, "utf8")) ?? "";
}

function unlessEnded<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
