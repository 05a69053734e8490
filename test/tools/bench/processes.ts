import { readdirSync, readFileSync } from "node:fs";

/**
 * Measures the memory of a process and its descendants, read from /proc. Shared pages are divided between their users
 * (PSS).
 */
export class TreeMemory {
  private readonly rootPid: number;
  private readonly timer: NodeJS.Timeout;
  private peakKiB = 0;

  constructor(rootPid: number) {
    this.rootPid = rootPid;
    this.timer = setInterval(() => this.sample(), 250);
  }

  /** Stops the measurement and returns the peak, in MiB. */
  close(): number {
    clearInterval(this.timer);
    this.sample();
    return this.peakKiB / 1024;
  }

  private sample(): void {
    const total = tree(this.rootPid).reduce((sum, pid) => sum + proportionalKiB(pid), 0);
    this.peakKiB = Math.max(this.peakKiB, total);
  }
}

function tree(root: number): number[] {
  const children = new Map<number, number[]>();
  for (const name of readdirSync("/proc")) {
    const pid = Number(name);
    if (!Number.isInteger(pid)) continue;
    const parent = parentOf(pid);
    if (parent !== undefined) children.set(parent, [...(children.get(parent) ?? []), pid]);
  }
  const found = [root];
  for (const pid of found) found.push(...(children.get(pid) ?? []));
  return found;
}

function parentOf(pid: number): number | undefined {
  const stat = readProc(pid, "stat");
  return stat ? fieldsOf(stat)[1] : undefined;
}

/** Returns the CPU time in a `/proc/<pid>/stat`: of the process, and of all descendants that were waited for. */
export function cpuTimeIn(stat: string): { ownMs: number; childrenMs: number } {
  const tickMs = 10;
  const [user = 0, system = 0, childrenUser = 0, childrenSystem = 0] = fieldsOf(stat).slice(11);
  return { ownMs: (user + system) * tickMs, childrenMs: (childrenUser + childrenSystem) * tickMs };
}

/** Returns the fields after the program's name, which is in parentheses and can contain spaces. */
function fieldsOf(stat: string): number[] {
  return stat
    .slice(stat.lastIndexOf(") ") + 2)
    .split(" ")
    .map(Number);
}

function proportionalKiB(pid: number): number {
  return Number(/^Pss:\s+(\d+) kB/m.exec(readProc(pid, "smaps_rollup") ?? "")?.[1] ?? 0);
}

/** Returns undefined for processes that have ended or belong to other users. */
function readProc(pid: number, file: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch {
    return undefined;
  }
}
