import { printable } from "../../config/printable.ts";
import { exitCodes } from "../command-line/command.ts";
import { openTerminal, print, type Terminal } from "../command-line/terminal.ts";

/** Opens the terminal. The first interrupt finishes the current node, and the second one ends the process. */
export function openStoppable(options: { json: boolean; lab: boolean }): Terminal {
  const terminal = openTerminal(options);
  terminal.options.stop.run.addEventListener("abort", () => process.once("SIGINT", () => process.exit(130)));
  return terminal;
}

/** Prints the outcome of a command, and returns its exit code. @param success text without `json` */
export async function printResult(outcome: { ok: boolean; error?: string }, json: boolean, success: string) {
  if (json) await print(`${JSON.stringify(outcome, undefined, 2)}\n`);
  else if (outcome.ok) await print(`${success}\n`);
  else process.stderr.write(`error: ${(outcome.error ?? "").split("\n").map(printable).join("\n")}\n`);
  return outcome.ok ? exitCodes.ok : exitCodes.failed;
}
