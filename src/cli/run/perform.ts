/** Shows the progress and the outcome of the commands that run the engine. */
import type { EngineRequest, RunRequest } from "../command-line/arguments.ts";
import { exitCodes } from "../command-line/command.ts";
import type { Terminal } from "../progress/terminal.ts";
import type { RunOutcome } from "../summary/outcome.ts";

/**
 * Returns the exit code of a run.
 * @param refused message if the user does not confirm the run
 */
export async function perform(
  request: EngineRequest & Partial<Pick<RunRequest, "stacks">>,
  run: (terminal: Terminal) => Promise<RunOutcome | undefined>,
  refused = "nothing was destroyed",
): Promise<number> {
  // Imported on demand, so that help and errors are shown immediately.
  const { printOutcome } = await import("../summary/print-outcome.ts");
  const { openTerminal } = await import("../progress/terminal.ts");
  const outcome = await run(openTerminal(request));
  if (outcome) return printOutcome(outcome, request.json, request.stacks?.length === 0);
  process.stderr.write(`${refused}\n`);
  return exitCodes.failed;
}

export function performOnStacks(request: RunRequest): Promise<number> {
  return perform(request, async ({ options }) => (await import("./run.ts")).runRequest(request, options));
}
