import { spawn } from "node:child_process";
import { createInterface } from "node:readline";

/** An error that the user can fix; shown without a stack trace. */
export class SetupError extends Error {}

export class SetupInterrupted extends SetupError {}

/**
 * Runs a program and shows its output only if it fails.
 * @param {string} file
 * @param {string[]} args
 * @param {object} options
 * @param {string} options.cwd
 * @param {NodeJS.ProcessEnv} options.env
 * @param {AbortSignal} options.signal
 * @param {string} options.what describes the action in error messages
 * @param {number} [options.timeoutMs]
 * @param {(line: string) => void} [options.onLine] receives each line of the output
 * @param {(line: string) => boolean} [options.isProgress] selects the lines that an error message omits
 * @returns {Promise<void>}
 */
export function runQuietly(file, args, { cwd, env, signal, what, timeoutMs, onLine, isProgress }) {
  return new Promise((resolve, reject) => {
    const options = { cwd, env, signal, timeout: timeoutMs, killSignal: /** @type {const} */ ("SIGTERM") };
    const child = spawn(file, args, { ...options, stdio: ["ignore", "pipe", "pipe"] });
    /** @type {string[]} */
    const lines = [];
    const keep = (/** @type {string} */ line) => {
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
