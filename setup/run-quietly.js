import { spawn } from "node:child_process";

/** An error that the user can fix; shown without a stack trace. */
export class SetupError extends Error {}

export class SetupInterrupted extends SetupError {}

/**
 * Runs a program and shows its output only if it fails.
 * @param {string} file
 * @param {string[]} args
 * @param {{ cwd: string, env: NodeJS.ProcessEnv, signal: AbortSignal, what: string, timeoutMs?: number }} options
 *   `what` describes the action in error messages
 * @returns {Promise<void>}
 */
export function runQuietly(file, args, { cwd, env, signal, what, timeoutMs }) {
  return new Promise((resolve, reject) => {
    const options = { cwd, env, signal, timeout: timeoutMs, killSignal: /** @type {const} */ ("SIGTERM") };
    const child = spawn(file, args, { ...options, stdio: ["ignore", "pipe", "pipe"] });
    /** @type {string[]} */
    const lines = [];
    const keep = (/** @type {Buffer} */ chunk) => {
      lines.push(
        ...chunk
          .toString()
          .split("\n")
          .filter((line) => line.trim() !== ""),
      );
      // Keeps the start and the end of the output: npm prints a page of usage between cause and consequence.
      if (lines.length > 40) lines.splice(20, lines.length - 40);
    };
    child.stdout.on("data", keep);
    child.stderr.on("data", keep);
    child.on("error", (error) => reject(new SetupError(`${what} failed: ${error.message}`)));
    child.on("close", (code) => {
      if (code === 0) resolve();
      else reject(new SetupError(`${what} failed:\n${lines.join("\n")}`));
    });
  });
}
