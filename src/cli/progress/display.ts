import { Listr } from "listr2";
import { bestEffort } from "../../model/observation.ts";
import { wrap } from "../command-line/wrap.ts";
import { duration, progressLine } from "./format.ts";
import { type Hide, pausableRenderer } from "./pausable-renderer.ts";
import type { ProgressView } from "./tracker.ts";

export interface LineResult {
  kind: "done" | "failed" | "skipped";
  text: string;
}

export interface Display {
  /** Starts a phase of a stack, such as `planning`; `view` returns its current progress. */
  phase(stack: string, name: string, view: () => ProgressView): void;
  finish(stack: string, result: LineResult): void;
  /** Shows nothing while `work` uses the terminal. Calls run one at a time. @default the display has no output */
  pause?<T>(work: () => Promise<T>): Promise<T>;
  close(): Promise<void>;
}

interface Line {
  startedMs: number;
  phase: string;
  view: () => ProgressView;
}

interface Screen {
  columns(): number;
  /** Replaces the phases unless it is empty. */
  notice: string;
}

/** Creates a display for terminals, which updates one line per stack. Other output only appears after it is closed. */
export function terminalDisplay(stacks: string[], screen: Screen): Display {
  // A stack can finish before its task starts.
  const results = new Map(stacks.map((stack) => [stack, Promise.withResolvers<LineResult>()]));
  const titles = new Map<string, (title: string) => void>();
  const { renderer, hide } = pausableRenderer();
  const tasks = new Listr(
    [...results].map(([stack, { promise }]) => ({
      title: `${stack.padEnd(8)} waiting`,
      task: async (_: unknown, task: { title?: string; skip(message: string): void }) => {
        titles.set(stack, (title) => {
          task.title = title;
        });
        const result = await promise;
        task.title = result.text;
        if (result.kind === "skipped") task.skip(result.text);
        if (result.kind === "failed") throw new Error(result.text);
      },
    })),
    {
      renderer,
      concurrent: true,
      exitOnError: false,
      collectErrors: false,
      registerSignalListeners: false,
      rendererOptions: { showErrorMessage: false, collapseSkips: true, formatOutput: "truncate" },
    },
  );
  const running = bestEffort(tasks.run());
  const show = (stack: string, { startedMs, phase, view }: Line) => {
    const width = screen.columns() - 4;
    const line = progressLine(stack, screen.notice || phase, view(), secondsSince(startedMs), 2 * width);
    titles.get(stack)?.(wrap(line, width));
  };
  const close = async () => {
    for (const [stack, { resolve }] of results) resolve({ kind: "skipped", text: stack });
    await running;
  };
  return displayWith(200, show, (stack, result) => results.get(stack)?.resolve(result), hide, close);
}

/** Creates a display for logs, which prints a line at the start and the end of each phase, and every 15 seconds. */
export function plainDisplay(print: (line: string) => void): Display {
  let write = print;
  const hide: Hide = () => {
    const held: string[] = [];
    write = (line) => held.push(line);
    return async () => {
      write = print;
      for (const line of held) print(line);
    };
  };
  const show = (stack: string, { startedMs, phase, view }: Line) =>
    write(progressLine(stack, phase, view(), secondsSince(startedMs), Number.POSITIVE_INFINITY));
  return displayWith(15_000, show, (_, { text }) => write(text), hide);
}

/** Creates a display that shows every line when its phase starts, and then periodically. */
function displayWith(
  intervalMs: number,
  show: (stack: string, line: Line) => void,
  finish: (stack: string, result: LineResult) => void,
  hide: Hide,
  close = async () => {},
): Display {
  const lines = new Map<string, Line>();
  let pauses: Promise<unknown> = Promise.resolve();
  const timer = setInterval(() => {
    for (const [stack, line] of lines) show(stack, line);
  }, intervalMs);
  return {
    phase(stack, name, view) {
      const line = { startedMs: lines.get(stack)?.startedMs ?? performance.now(), phase: name, view };
      lines.set(stack, line);
      show(stack, { ...line, view: () => ({ done: 0, total: 0, current: [] }) });
    },
    finish(stack, result) {
      const seconds = secondsSince(lines.get(stack)?.startedMs ?? performance.now());
      lines.delete(stack);
      const time = result.kind === "skipped" ? "" : `  ${duration(seconds)}`;
      finish(stack, { ...result, text: `${stack.padEnd(8)} ${result.text}${time}` });
    },
    pause(work) {
      const result = pauses.then(() => {
        const resume = hide();
        return work().finally(resume);
      });
      // The caller gets the error, and the next pause starts anyway.
      pauses = bestEffort(result);
      return result;
    },
    async close() {
      clearInterval(timer);
      await close();
    },
  };
}

function secondsSince(startedMs: number): number {
  return (performance.now() - startedMs) / 1000;
}
