/** Runs command lines in the process of the tests. A new process needs several seconds to load and compile the program. */
import { AsyncLocalStorage } from "node:async_hooks";
import { dispatch } from "../../../src/cli/dispatch/dispatch.ts";
import { setInvocation } from "../../../src/config/hint-context.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { run, type ToolResult } from "../../../src/util/run-tool.ts";
import { testedFile } from "../../support/built-package.ts";
import { checkJson, checkOutput } from "./unexpected-output.ts";

/** These end their process, or pass its output on to other programs. */
const needOwnProcess = ["shutdown", "exec", "update-hosts"];

const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Mocha must still be able to report a command that never ends. */
const outputs = new AsyncLocalStorage<{ stdout: string; stderr: string }>();

for (const name of ["stdout", "stderr"] as const) {
  const write = process[name].write.bind(process[name]) as (...args: unknown[]) => boolean;
  process[name].write = (text: string | Uint8Array, ...rest: unknown[]) => {
    const output = outputs.getStore();
    if (!output) return write(text, ...rest);
    output[name] += Buffer.from(text).toString();
    for (const done of rest) if (typeof done === "function") process.nextTick(done);
    return true;
  };
}

/** Does what `orrery --lab --folder <folder> <words>` does without a terminal, and fails on unexpected output. */
export async function runInLab(folder: string, words: string[]): Promise<ToolResult> {
  const result = await start(folder, words);
  (words.includes("--json") ? checkJson : checkOutput)(result.stdout);
  checkOutput(result.stderr);
  return result;
}

function start(folder: string, words: string[]): Promise<ToolResult> {
  const args = ["--lab", "--folder", folder, ...words];
  const hasTerminal = process.stdin.isTTY || process.stdout.isTTY || process.stderr.isTTY;
  if (!hasTerminal && !needOwnProcess.includes(words[0] ?? "")) return runHere(args);
  return run(process.execPath, [testedFile("src/cli/main.ts"), ...args], { cwd: projectFolder, timeoutSeconds: 600 });
}

async function runHere(args: string[]): Promise<ToolResult> {
  const env = { ...process.env };
  const listeners = signals.flatMap((signal) => process.listeners(signal));
  const output = { stdout: "", stderr: "" };
  try {
    const code = await outputs.run(output, dispatch, args);
    return { code, ...output };
  } finally {
    setInvocation(undefined);
    for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name];
    Object.assign(process.env, env);
    for (const signal of signals) {
      for (const added of process.listeners(signal)) if (!listeners.includes(added)) process.off(signal, added);
    }
  }
}
