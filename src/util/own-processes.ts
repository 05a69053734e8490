/** Lists the current user's processes with their command lines. */
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { uptime } from "node:os";

export interface OwnProcess {
  startMs: number;
  /** Its arguments. On Linux, its environment follows, with NUL between all of them. */
  text: string;
}

/** Linux counts the start of a process in hundredths of a second since the boot. */
const tickMs = 10;

/** Returns the processes of this user; undefined if they cannot be listed. */
export function ownProcesses(): OwnProcess[] | undefined {
  if (process.platform !== "linux") {
    const { status, stdout } = spawnSync("ps", ["-xww", "-o", "etime=", "-o", "command="], { encoding: "utf8" });
    return status === 0 ? processesIn(stdout, Date.now()) : undefined;
  }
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

/** @param list lines of `ps`, with the age as `[[days-]hours:]minutes:seconds` and the command */
export function processesIn(list: string, nowMs: number): OwnProcess[] {
  return [...list.matchAll(/^ *(?:(?:(\d+)-)?(\d+):)?(\d+):(\d+) +(.*)$/gm)].map(
    ([, days = 0, hours = 0, minutes, seconds, text = ""]) => ({
      startMs: nowMs - (((Number(days) * 24 + Number(hours)) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000,
      text,
    }),
  );
}
