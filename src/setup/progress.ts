// biome-ignore lint/suspicious/noConfusingVoidType: tasks pass on the result of functions that return nothing
type Outcome = string | void;

/** A step of the set-up. */
export interface Task {
  /** Such as `Pulumi CLI 3.259.0`. */
  title: string;
  /** Duration, if it is long. */
  expected?: string;
  /** Returns the result if the tool is not ready. Unlike a report, a note stays on the screen. */
  run(report: (what: string) => void, signal: AbortSignal, note?: (line: string) => void): Promise<Outcome>;
}

/**
 * Runs all tasks in parallel and reports their progress. The first failure stops all other tasks.
 * @param signal stops all tasks
 */
export async function runTasks(
  tasks: Task[],
  output: Pick<NodeJS.WriteStream, "write" | "isTTY" | "columns">,
  signal: AbortSignal,
): Promise<void> {
  const startedAt = Date.now();
  const running = new Map(tasks.map((task) => [task.title, "starting"]));
  const { print, stop } = statusLine(output, () => [...running].map(([title, step]) => `${title}: ${step}`).join(", "));
  const stopped = new AbortController();
  const either = AbortSignal.any([signal, stopped.signal]);

  print("one-time set-up:");
  for (const task of tasks) print(`  ${task.title}${task.expected ? ` (${task.expected})` : ""}`);

  try {
    await Promise.all(
      tasks.map(async (task) => {
        const report = (step: string) => running.set(task.title, step);
        const note = (line: string) => print(`  ${task.title}: ${line}`);
        const result = await task.run(report, either, note).catch((error) => {
          stopped.abort();
          throw error;
        });
        running.delete(task.title);
        print(`  ${task.title} ${result ?? `ready after ${duration(Date.now() - startedAt)}`}`);
      }),
    );
  } finally {
    stop();
  }
}

/**
 * Shows the elapsed time and a status: on a terminal as one line that changes, otherwise as a line every 30 seconds.
 * @returns `print` writes a line that stays on the screen
 */
export function statusLine(
  output: Pick<NodeJS.WriteStream, "write" | "isTTY" | "columns">,
  status: () => string,
): { print: (line: string) => void; stop: () => void } {
  // Tests replace `Date` while their reporter shows this line.
  const { now } = Date;
  const startedAt = now();
  const erase = output.isTTY ? "\r\x1b[K" : "";
  const print = (line: string) => void output.write(`${erase}${line}\n`);
  const show = () => {
    const line = `  ${duration(now() - startedAt)}  ${status()}`;
    if (output.isTTY) output.write(`${erase}${line.slice(0, (output.columns || 80) - 1)}`);
    else print(line);
  };
  const timer = setInterval(show, output.isTTY ? 500 : 30_000);
  const stop = () => {
    clearInterval(timer);
    if (output.isTTY) output.write(erase);
  };
  return { print, stop };
}

/** @returns such as `4m 07s` */
export function duration(ms: number): string {
  const seconds = Math.round(ms / 1000);
  if (seconds < 60) return `${seconds}s`;
  return `${Math.floor(seconds / 60)}m ${String(seconds % 60).padStart(2, "0")}s`;
}
