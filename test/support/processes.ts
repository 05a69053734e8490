/** Runs `talosctl` and `kubectl` in this process, because starting a program takes longer than the rest of a test. */
import childProcess, { type ChildProcess, type SpawnOptions } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { syncBuiltinESMExports } from "node:module";
import { Readable } from "node:stream";
import type { ToolResult } from "../../src/util/run-tool.ts";

type Start = (program: string, args: readonly string[], options: SpawnOptions) => ChildProcess;

const { spawn } = childProcess;

/**
 * Starts both tools with a function. Returns a function that restores them.
 * @param tools pattern for the programs. @default only those on the PATH
 */
export function replaceTools(start: Start, tools = /^(talosctl|kubectl)$/): () => void {
  const replacement: Start = (program, args, options) =>
    tools.test(program) ? start(program, args, options) : spawn(program, args, options);
  const previous = childProcess.spawn as Start;
  const set = (current: Start) => {
    childProcess.spawn = current as typeof spawn;
    syncBuiltinESMExports();
  };
  set(replacement);
  return () => set(previous);
}

/** Returns a process with a result, which ends when its output was read. */
export function processOf(result: ToolResult | Promise<ToolResult>): ChildProcess {
  const read = (part: "stdout" | "stderr") =>
    Readable.from(
      (async function* () {
        yield Buffer.from((await result)[part]);
      })(),
    );
  const [stdout, stderr] = [read("stdout"), read("stderr")];
  const child = Object.assign(new EventEmitter(), { stdout, stderr, kill: () => true });
  const ended = Promise.all([result, once(stdout, "end"), once(stderr, "end")]);
  void ended.then(([{ code }]) => child.emit("close", code));
  return child as unknown as ChildProcess;
}

/**
 * Returns a process at which its caller stops, as if the caller was killed. The timeouts that the caller sets before it
 * waits for the end are dropped, because it would otherwise continue with the tools of a later test.
 */
export function lastProcess(): ChildProcess {
  const { setTimeout } = globalThis;
  Object.assign(globalThis, { setTimeout: () => undefined });
  return processOf(new Promise(() => {})).on("newListener", (event) => {
    if (event === "close") Object.assign(globalThis, { setTimeout });
  });
}
