/** Reads the command lines of the processes around this one. They can contain secrets, so never log them. */
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";

export interface CommandLine {
  /** Without the program. */
  args: string[];
  /** Whether `args` were split at spaces, so that a word can be a part of an argument. */
  isSplit: boolean;
  /** @default the system does not show them */
  env?: NodeJS.ProcessEnv;
}

interface Entry {
  pid: number;
  parent: number;
  /** Returns undefined if the process runs another program. */
  lineOf(program: string): CommandLine | undefined;
}

/** Returns the command line of the nearest ancestor that runs a program, within a number of generations. */
export function ancestorRunning(program: string, generations: number, all = listProcesses()): CommandLine | undefined {
  let pid: number | undefined = process.ppid;
  for (let count = 0; count < generations; count++) {
    const entry = all.find((each) => each.pid === pid);
    const line = entry?.lineOf(program);
    if (line) return line;
    pid = entry?.parent;
  }
  return undefined;
}

export function childrenRunning(program: string, all = listProcesses()): CommandLine[] {
  return all.flatMap((each) => (each.parent === process.pid && each.lineOf(program)) || []);
}

/** Returns no processes if the system does not list them. */
export function listProcesses(platform: string = process.platform): Entry[] {
  if (platform === "linux") return unlessHidden(() => readdirSync("/proc").flatMap(entryInProc)) ?? [];
  const { stdout } = spawnSync("ps", ["-xww", "-o", "pid=", "-o", "ppid=", "-o", "command="], { encoding: "utf8" });
  return [...(stdout ?? "").matchAll(/^ *(\d+) +(\d+) (.*)$/gm)].map(([, pid, parent, text = ""]) => ({
    pid: Number(pid),
    parent: Number(parent),
    lineOf(program) {
      // A folder can have spaces in its name, but another path or a flag starts an argument.
      const [, args] = new RegExp(`^ *(?:[/.](?:(?! [/.-]).)*?/)?${program} (.*)$`).exec(text) ?? [];
      return args === undefined ? undefined : { args: args.split(" "), isSplit: true };
    },
  }));
}

function entryInProc(pid: string): Entry[] {
  const read = (name: string): string | undefined => unlessHidden(() => readFileSync(`/proc/${pid}/${name}`, "utf8"));
  // The name before these fields can contain spaces.
  const [, parent] = (/^\d+$/.test(pid) && /^.*\) \S+ (\d+)/s.exec(read("stat") ?? "")) || [];
  if (parent === undefined) return [];
  const lineOf = (program: string): CommandLine | undefined => {
    const [file, ...args] = read("cmdline")?.split("\0").slice(0, -1) ?? [];
    if (file?.split("/").at(-1) !== program) return undefined;
    const variables = read("environ")?.split("\0");
    return {
      args,
      isSplit: false,
      env: variables && Object.fromEntries(variables.map((each) => each.split(/=(.*)/s))),
    };
  };
  return [{ pid: Number(pid), parent: Number(parent), lineOf }];
}

/** Returns undefined if a read fails, because a process can end at any time, or belong to another user. */
function unlessHidden<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
