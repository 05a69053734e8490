/** Handles Ctrl-C and prints the result for the commands that don't run Pulumi's engine. */

import { resultJson } from "../../config/locations.ts";
import { printable } from "../../config/printable.ts";
import { messageOf } from "../../model/message.ts";
import { isBadInput } from "../command-line/arguments.ts";
import { exitCodes } from "../command-line/command.ts";
import { forScreen, printError } from "../command-line/screen-text.ts";
import { openTerminal, print, type Terminal } from "./terminal.ts";

/** Opens the terminal. The first interrupt finishes the current node, and the second one ends the process. */
export function openStoppable(options: { json: boolean; lab: boolean }): Terminal {
  const terminal = openTerminal(options);
  terminal.options.stop.run.addEventListener("abort", () => process.once("SIGINT", () => process.exit(130)));
  return terminal;
}

/** Prints the outcome of a command, and returns its exit code. @param success text without `json` */
export async function printResult(outcome: { ok: boolean; error?: string }, json: boolean, success: string) {
  if (json) await print(`${resultJson(outcome)}\n`);
  else if (outcome.ok) await print(`${forScreen(success)}\n`);
  else printError(`${(outcome.error ?? "").split("\n").map(printable).join("\n")}\n`);
  return outcome.ok ? exitCodes.ok : exitCodes.failed;
}

/** Prints the result of a command, and returns its exit code. With `json`, a failure is also a document. */
export async function report<T extends object>(json: boolean, work: Promise<T>, text: (result: T) => string) {
  try {
    const result = await work;
    await print(`${json ? resultJson({ ok: true, ...result }) : text(result)}\n`);
    return exitCodes.ok;
  } catch (error) {
    if (!json || isBadInput(error)) throw error;
    await print(`${resultJson({ ok: false, error: messageOf(error) })}\n`);
    return exitCodes.failed;
  }
}

/** Ends the process at the first interrupt. These commands can stop at any point. */
export function interruptible(terminal: Terminal): Terminal {
  terminal.options.stop.run.addEventListener("abort", () => process.exit(130));
  return terminal;
}
