import { readdirSync, readFileSync } from "node:fs";
import { uptime } from "node:os";

export interface OwnProcess {
  startMs: number;
  /** Its arguments and its environment, with NUL between them. */
  text: string;
}

/** Linux counts the start of a process in hundredths of a second since the boot. */
const tickMs = 10;

/** Returns the processes whose environment this user can read; undefined on a system without /proc. */
export function ownProcesses(): OwnProcess[] | undefined {
  if (process.platform !== "linux") return undefined;
  const bootMs = Date.now() - uptime() * 1000;
  const pids = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
  return pids.flatMap((pid) => {
    const read = (name: string): string => readFileSync(`/proc/${pid}/${name}`, "utf8");
    try {
      // The name before these fields can contain spaces.
      const fields = read("stat")
        .replace(/^.*\) /s, "")
        .split(" ");
      return { startMs: bootMs + Number(fields[19]) * tickMs, text: read("cmdline") + read("environ") };
    } catch {
      // It has ended, or belongs to another user.
      return [];
    }
  });
}
