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
  // The program's name is in parentheses and can contain spaces.
  const fields = readProc(pid, "stat")?.split(") ").at(-1)?.split(" ");
  return fields ? Number(fields[1]) : undefined;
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
