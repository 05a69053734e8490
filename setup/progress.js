/**
 * A step of the set-up.
 * @typedef {object} Task
 * @property {string} title such as `Pulumi CLI 3.259.0`
 * @property {string} [expected] duration, if it is long
 * @property {(report: (what: string) => void, signal: AbortSignal, note?: (line: string) => void) => Promise<string | void>} run
 *   returns the result if the tool is not ready. Unlike a report, a note stays on the screen
 */

/**
 * Runs all tasks in parallel and reports progress: on a terminal as one line with the elapsed time, otherwise as a line
 * at the start, every 30 seconds and at the end. The first failure stops all other tasks.
 * @param {Task[]} tasks
 * @param {Pick<NodeJS.WriteStream, "write" | "isTTY" | "columns">} output
 * @param {AbortSignal} signal stops all tasks
 */
export async function runTasks(tasks, output, signal) {
  const startedAt = Date.now();
  const running = new Map(tasks.map((task) => [task.title, "starting"]));
  const print = (/** @type {string} */ line) => output.write(`${output.isTTY ? "\r\x1b[K" : ""}${line}\n`);
  const stopped = new AbortController();
  const either = AbortSignal.any([signal, stopped.signal]);

  print("one-time set-up:");
  for (const task of tasks) print(`  ${task.title}${task.expected ? ` (${task.expected})` : ""}`);

  const show = () => {
    const what = [...running].map(([title, step]) => `${title}: ${step}`).join(", ");
    const line = `  ${duration(Date.now() - startedAt)}  ${what}`;
    if (output.isTTY) output.write(`\r\x1b[K${line.slice(0, (output.columns ?? 80) - 1)}`);
    else print(line);
  };
  const timer = setInterval(show, output.isTTY ? 500 : 30_000);
  try {
    await Promise.all(
      tasks.map(async (task) => {
        const report = (/** @type {string} */ step) => running.set(task.title, step);
        const note = (/** @type {string} */ line) => print(`  ${task.title}: ${line}`);
        const result = await task.run(report, either, note).catch((error) => {
          stopped.abort();
          throw error;
        });
        running.delete(task.title);
        print(`  ${task.title} ${result ?? `ready after ${duration(Date.now() - startedAt)}`}`);
      }),
    );
  } finally {
    clearInterval(timer);
    if (output.isTTY) output.write("\r\x1b[K");
  }
}

/**
 * @param {number} ms
 * @returns {string} such as `4m 07s`
 */
export function duration(ms) {
  const seconds = Math.round(ms / 1000);
  if (seconds < 60) return `${seconds}s`;
  return `${Math.floor(seconds / 60)}m ${String(seconds % 60).padStart(2, "0")}s`;
}
