/** Reads answers from the terminal. Questions go to standard error, so that standard output can be JSON. */
import { createInterface, type ReadLineOptions } from "node:readline";
import { printable } from "../../config/printable.ts";
import { UsageError } from "./arguments.ts";
import { agrees } from "./dialog.ts";
import { forScreen } from "./screen-text.ts";

/**
 * Asks the user to type a word.
 * @throws UsageError if there is no terminal
 */
export async function confirm(consequence: string, word: string): Promise<boolean> {
  if (!process.stdin.isTTY) throw new UsageError("cannot ask for confirmation without a terminal; add --yes");
  tell(consequence);
  return (await readLine(`Type "${word}" to continue: `)).trim() === word;
}

/** Shows the consequences of a command, and asks for yes or no. A stopped run counts as no. */
export async function askToContinue(lines: string[], signal: AbortSignal): Promise<boolean> {
  if (signal.aborted) return false;
  for (const line of lines) tell(line);
  // In raw mode, Ctrl-C would not reach the engines of other stacks.
  return agrees({ ask: (text) => readLine(text, { terminal: false, signal }), tell }, "Continue?", "no");
}

export function tell(line: string): void {
  process.stderr.write(`${forScreen(printable(line), process.stderr)}\n`);
}

/** Returns an empty line after Ctrl-C, and at the end of the input. */
async function readLine(prompt: string, options: Pick<ReadLineOptions, "terminal" | "signal"> = {}): Promise<string> {
  if (process.stdin.readableEnded) return "";
  const reader = createInterface({ input: process.stdin, output: process.stderr, prompt, ...options });
  const next = reader[Symbol.asyncIterator]().next();
  reader.prompt();
  const { done, value } = await next.finally(() => reader.close());
  if (done) tell("");
  return done ? "" : value;
}
