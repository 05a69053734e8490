import { type EngineCommand, isUsersUpdate } from "../../../model/engine-command.ts";
import { refusals } from "../../../model/findings.ts";
import { types } from "../../../model/resource-types.ts";
import { enforceOnPlan, PlanVerdicts } from "../../../operations/guards/plan-verdicts.ts";
import { engineCommand } from "../../../operations/hooks/engine-command.ts";
import type { State } from "../../../operations/hooks/read-state.ts";
import { guardRegistrations } from "../../../operations/sdk-patches/registrations.ts";
import { sharedStack } from "../../names.ts";
import type { ProgramOptions } from "../../options.ts";
import { ExcludedCreations } from "./excluded-creations.ts";
import {
  excludedNodesProblem,
  partialCreationProblem,
  partialDestroyProblem,
  replacementProblems,
  targetedStackProblem,
} from "./flag-problems.ts";

/** @throws pulumi.RunError if Pulumi's flags request something that the stack never allows */
export async function checkFlags(
  stack: string,
  state: State,
  { own }: Pick<ProgramOptions, "own">,
  command: EngineCommand = engineCommand(),
): Promise<void> {
  const urns = Object.keys(state);
  const verdicts = new PlanVerdicts(stack);
  if (stack === sharedStack) await verdicts.ask("destroy", () => refusals(targetedStackProblem(command, urns)));
  else await verdicts.ask("destroy", () => refusals(partialDestroyProblem(command, urns)));
  const hasAddons = Object.values(state).some(({ type }) => type === types.platformAddons);
  // The arguments of a `Cluster` can be outputs of resources that must be deployed first.
  if (stack !== sharedStack && !hasAddons && own?.cluster === undefined)
    await verdicts.ask("partial-creation", () => refusals(partialCreationProblem(stack, command)));
  const replaced = isUsersUpdate(command) ? replacementProblems(stack, command.selection, urns) : [];
  for (const [guard, problems] of Map.groupBy(replaced, (problem) => problem.guard))
    await verdicts.ask(guard, () => refusals(...problems.map(({ text }) => text)));
  await verdicts.enforce();
  if (isUsersUpdate(command) && command.selection.excludes.length > 0)
    guardRegistrations(new ExcludedCreations(command.selection, urns));
}

/** Like {@link checkFlags}, for the nodes of a cluster's plan. */
export async function checkExcludedNodes(
  stack: string,
  state: State,
  nodes: readonly { name: string }[],
): Promise<void> {
  const command = engineCommand();
  if (!isUsersUpdate(command)) return;
  const names = nodes.map(({ name }) => name);
  await enforceOnPlan(stack, "partial-creation", refusals(excludedNodesProblem(command, Object.keys(state), names)));
}
