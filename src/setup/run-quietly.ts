import { spawn } from "node:child_process";
import { createInterface } from "node:readline";

/** An error that the user can fix; shown without a stack trace. */
export class SetupError extends Error {}

export class SetupInterrupted extends SetupError {}

interface RunOptions {
  cwd: string;
  env: NodeJS.ProcessEnv;
  signal: AbortSignal;
  /** Describes the action in error messages. */
  what: string;
  timeoutMs?: number;
  /** Receives each line of the output. */
  onLine?: (line: string) => void;
  /** Selects the lines that an error message omits. */
  isProgress?: (line: string) => boolean;
}

/** Runs a program and shows its output only if it fails. */
export function runQuietly(
  file: string,
  args: string[],
  { cwd, env, signal, what, timeoutMs, onLine, isProgress }: RunOptions,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const options = { cwd, env, signal, timeout: timeoutMs, killSignal: "SIGTERM" as const };
    const child = spawn(file, args, { ...options, stdio: ["ignore", "pipe", "pipe"] });
    const lines: string[] = [];
    const keep = (line: string) => {
      onLine?.(line);
      if (line.trim() !== "" && !isProgress?.(line)) lines.push(line);
      // Keeps the start and the end of the output: npm prints a page of usage between cause and consequence.
      if (lines.length > 40) lines.splice(20, lines.length - 40);
    };
    for (const input of [child.stdout, child.stderr]) createInterface({ input }).on("line", keep);
    child.on("error", (error) => reject(new SetupError(`${what} failed: ${error.message}`)));
    child.on("close", (code) => {
      if (code === 0) resolve();
      else reject(new SetupError(`${what} failed:\n${lines.join("\n")}`));
    });
  });
}
