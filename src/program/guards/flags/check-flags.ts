import { installerResources } from "../../../../components/talos-image/resource-names.ts";
import { type EngineCommand, isUsersUpdate } from "../../../model/engine-command.ts";
import type { ClusterFacts } from "../../../model/facts.ts";
import { refusals } from "../../../model/findings.ts";
import { types } from "../../../model/resource-types.ts";
import { isPartial } from "../../../model/selection.ts";
import type { StoredResources } from "../../../model/stored-resources.ts";
import { enforceOnPlan, PlanVerdicts } from "../../../operations/guards/plan-verdicts.ts";
import { engineCommand } from "../../../operations/hooks/engine-command.ts";
import { guardRegistrations } from "../../../operations/sdk-patches/registrations.ts";
import { sharedStack } from "../../names.ts";
import type { ProgramOptions } from "../../options.ts";
import { ExcludedCreations } from "./excluded-creations.ts";
import {
  excludedNodesProblem,
  partialCreationProblem,
  partialDestroyProblem,
  replacementProblems,
  skippedInstallersProblem,
  targetedStackProblem,
} from "./flag-problems.ts";
import { RenamedDependencies } from "./renamed-dependencies.ts";

/** @throws pulumi.RunError if Pulumi's flags request something that the stack never allows */
export async function checkFlags(
  stack: string,
  state: StoredResources,
  { own }: Pick<ProgramOptions, "own">,
  command: EngineCommand = engineCommand(),
): Promise<void> {
  const { urns } = state;
  const verdicts = new PlanVerdicts(stack);
  if (stack === sharedStack) await verdicts.ask("destroy", () => refusals(targetedStackProblem(command, urns)));
  else await verdicts.ask("destroy", () => refusals(partialDestroyProblem(command, urns)));
  const hasAddons = state.has(types.platformAddons);
  // Allow a partial first run if the user's program has a `Cluster`, because its arguments can be outputs of resources
  // that must be deployed first.
  if (stack !== sharedStack && !hasAddons && own?.cluster === undefined)
    await verdicts.ask("partial-creation", () => refusals(partialCreationProblem(stack, command)));
  const replaced = isUsersUpdate(command) ? replacementProblems(stack, command.selection, urns) : [];
  for (const [guard, problems] of Map.groupBy(replaced, (problem) => problem.guard))
    await verdicts.ask(guard, () => refusals(...problems.map(({ text }) => text)));
  await verdicts.enforce();
  const { selection } = command;
  if (!isUsersUpdate(command) || !isPartial(selection)) return;
  const [creations, renames] = [new ExcludedCreations(selection, urns), new RenamedDependencies(selection, urns)];
  guardRegistrations({
    problemOf: (each) => creations.problemOf(each) ?? renames.problemOf(each),
    noteId: (urn) => creations.noteId(urn),
  });
}

/** Refuses `--target` and `--exclude` if they skip a new node, or a new Talos installer image, that the run needs. */
export async function checkSkippedCreations(
  stack: string,
  state: StoredResources,
  { facts, canaries }: { facts: ClusterFacts; canaries?: { facts: ClusterFacts } },
): Promise<void> {
  const command = engineCommand();
  if (!isUsersUpdate(command) || !isPartial(command.selection)) return;
  const { urns } = state;
  const names = facts.nodes.map(({ name }) => name);
  const problem =
    excludedNodesProblem(command, urns, names) ??
    skippedInstallersProblem(command, urns, installerResources(facts, canaries?.facts));
  await enforceOnPlan(stack, "partial-creation", refusals(problem));
}
