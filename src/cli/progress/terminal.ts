import { printable } from "../../config/printable.ts";
import { askForText, askToContinue, confirm, tell } from "../command-line/prompts.ts";
import { forScreen } from "../command-line/screen-text.ts";
import { plainDisplay, terminalDisplay } from "./display.ts";
import type { RunOptions } from "./run-options.ts";
import { stopOn } from "./stop.ts";

export { confirm };

/** Connects a command to its user. Tests and benchmarks create their own. */
export interface Terminal {
  /** Options for `runRequest`: progress display, handling of Ctrl-C, and confirmation. */
  options: RunOptions;
  /** Prints a line of progress. With `json`, it goes to standard error. */
  log: (line: string) => void;
}

/** Connects a run to the terminal, or to the pipes, of this process. */
export function openTerminal({ json, lab }: { json: boolean; lab: boolean }): Terminal {
  const isTerminal = process.stdout.isTTY && process.stdout.columns > 0 && !json;
  const output = json ? process.stderr : process.stdout;
  const log = (line: string) => void output.write(`${forScreen(printable(line), output)}\n`);
  const screen = { notice: "", columns: () => process.stdout.columns };
  const notify = (text: string) => {
    if (isTerminal) screen.notice = text;
    else process.stderr.write(`\n${text}\n`);
  };
  const canAsk = process.stdin.isTTY;
  const options: RunOptions = {
    display: (stacks) => (isTerminal ? terminalDisplay(stacks, screen) : plainDisplay(log)),
    stop: stopOn(process, process.stdin.isTTY || process.stderr.isTTY, notify),
    confirm: lab ? undefined : confirmDestroy,
    confirmRestore: lab ? undefined : confirm,
    // Scripts have never needed --yes for a replacement.
    confirmReplace: canAsk ? confirmReplace : undefined,
    announce: (lines) => lines.forEach(log),
    askForGit: canAsk
      ? (question, isSecret, ended) => askForText(question, isSecret, AbortSignal.any([options.stop.run, ended]))
      : undefined,
    ask: canAsk ? (lines) => askToContinue(lines, options.stop.run) : undefined,
  };
  return { options, log };
}

/** Writes to standard output, and waits until a pipe has accepted all of the text. */
export function print(text: string): Promise<void> {
  return new Promise((written) => process.stdout.write(text, () => written()));
}

function confirmDestroy(stacks: string[]): Promise<boolean> {
  return confirm(`This permanently destroys ${stacks.join(", ")}.`, "destroy");
}

function confirmReplace(node: string, pending: string[]): Promise<boolean> {
  for (const line of pending) tell(line);
  return confirm(`This permanently deletes everything on the system disk of ${node}.`, node);
}
