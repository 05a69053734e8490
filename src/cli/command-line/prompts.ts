/** Reads answers from the terminal. */
import { spawnSync } from "node:child_process";
import { createInterface } from "node:readline";
import { printable } from "../../config/printable.ts";
import { UsageError } from "./arguments.ts";
import { agrees } from "./dialog.ts";
import { PromptSession } from "./prompt-session.ts";
import { questionOutput } from "./question-output.ts";
import { forScreen } from "./screen-text.ts";

/**
 * Asks the user to type a word.
 * @throws UsageError if there is no terminal
 */
export async function confirm(consequence: string, word: string): Promise<boolean> {
  if (!process.stdin.isTTY) throw new UsageError("cannot ask for confirmation without a terminal; add --yes");
  tell(consequence);
  const session = new PromptSession(process.stdin, questionOutput());
  const answer = await session.ask(`Type "${word}" to continue:`).finally(() => session.close());
  return answer?.trim() === word;
}

/** Shows the consequences of a command, and asks for yes or no. A stopped run counts as no. */
export async function askToContinue(lines: string[], signal: AbortSignal): Promise<boolean> {
  if (signal.aborted) return false;
  for (const line of lines) tell(line);
  return agrees({ ask: (text) => readLine(text, signal), tell }, "Continue?", "no");
}

/** Asks a question of another program during a run. Returns an empty line if the run is stopped. */
export async function askForText(question: string, isSecret: boolean, signal: AbortSignal): Promise<string> {
  if (signal.aborted) return "";
  if (!isSecret) return readLine(printable(question), signal);
  // Node.js can only hide the input in raw mode.
  const stty = (mode: string): boolean => spawnSync("stty", [mode], { stdio: ["inherit"] }).status === 0;
  if (!stty("-echo")) return "";
  return readLine(printable(question), signal).finally(() => {
    stty("echo");
    tell("");
  });
}

export function tell(line: string): void {
  const output = questionOutput();
  output.write(`${forScreen(printable(line), output)}\n`);
}

/**
 * Reads a line during a run. Inquirer would put the terminal into raw mode, in which Ctrl-C does not reach the engines
 * of other stacks. Returns an empty line after Ctrl-C, and at the end of the input.
 */
async function readLine(prompt: string, signal: AbortSignal): Promise<string> {
  if (process.stdin.readableEnded) return "";
  const reader = createInterface({ input: process.stdin, output: questionOutput(), prompt, terminal: false, signal });
  const next = reader[Symbol.asyncIterator]().next();
  reader.prompt();
  const { done, value } = await next.finally(() => reader.close());
  if (done) tell("");
  return done ? "" : value;
}
