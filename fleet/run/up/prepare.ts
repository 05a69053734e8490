import { reasonsIn } from "../../../facts/guards.ts";
import { stopsRun } from "../../../facts/verdict.ts";
import { compareWithState } from "../../conditions/checkout.ts";
import type { EngineStack } from "../../engine/engine.ts";
import { isUpToDate } from "../last-up.ts";
import type { StackRun } from "../stack-run.ts";

/**
 * Refuses an older checkout before the state is repaired or refreshed. The program's own check only runs after that.
 */
export async function stopIfBehind(run: StackRun, stack: EngineStack): Promise<void> {
  const comparison = await compareWithState(stack, run.fleet.options.recovery !== undefined);
  run.hasUnrecordedFiles = comparison?.needsRecord ?? false;
  const verdicts = comparison?.verdicts.filter(stopsRun) ?? [];
  if (verdicts.length === 0 || (!run.fleet.request.push && (await isUpToDate(run, stack)))) return;
  Object.assign(run.outcome, { verdicts, refusals: verdicts.map(({ text }) => text) });
  throw new Error(reasonsIn(verdicts));
}
