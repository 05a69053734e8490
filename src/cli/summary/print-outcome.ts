import { resultJson } from "../../config/locations.ts";
import { exitCodes } from "../command-line/command.ts";
import { forScreen } from "../command-line/screen-text.ts";
import { print } from "../progress/terminal.ts";
import type { RunOutcome } from "./outcome.ts";
import { renderOutcome } from "./outcome-text.ts";

/**
 * Prints the result of a run and returns its exit code.
 * @param isOverview whether the command names no stack
 */
export async function printOutcome(outcome: RunOutcome, json: boolean, isOverview: boolean): Promise<number> {
  await print(json ? `${resultJson(outcome)}\n` : `\n${forScreen(renderOutcome(outcome, process.cwd(), isOverview))}`);
  return outcome.ok ? exitCodes.ok : exitCodes.failed;
}
