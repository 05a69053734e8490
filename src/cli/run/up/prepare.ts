/** The steps of `up` before the engine runs. */

import { reasonsIn } from "../../../model/guards.ts";
import { stopsRun } from "../../../model/verdict.ts";
import { CheckMemory } from "../../../program/guards/charts/check-memory.ts";
import type { Mode } from "../../../program/mode.ts";
import { compareWithState } from "../../conditions/checkout.ts";
import { requireAllowed } from "../../conditions/condition-reader.ts";
import { requireLatestState } from "../../conditions/stack-records.ts";
import { requireLastDeployed } from "../../context/last-deployment.ts";
import type { EngineStack } from "../../engine/engine.ts";
import { setLabSecrets } from "../../lab/random-secrets.ts";
import { requireRightEndpoints, requireSameGroups } from "../../state-repair/endpoints.ts";
import { correctLostVms } from "../../state-repair/lost-vms.ts";
import { takeOver } from "../../state-repair/runner-tag.ts";
import { settle } from "../../state-repair/settle.ts";
import { deploySteps } from "../deploy-steps.ts";
import { leftToGit, managedByGitIn } from "../git-managed.ts";
import { excludeUnreadableImages } from "../images/unreadable-images.ts";
import { isUpToDate } from "../last-up.ts";
import type { StackRun } from "../stack-run.ts";

/** Opens or creates the stack, and completes its plan with the versions in its state. */
export async function readStack(run: StackRun): Promise<EngineStack> {
  const { engine } = run.context;
  run.begin("opening");
  const stack = await engine.openOrCreate(run.stack);
  await run.planWithState(stack);
  return stack;
}

/**
 * Refuses an older state or checkout before the state is repaired or refreshed. The program's own check only runs after that.
 * A checkout that passes saves the recovery file at the end of the command.
 * @param isRecovery accepts older files, because commits can be lost too
 */
export async function checkCheckout(run: StackRun, stack: EngineStack, { isRecovery = false } = {}): Promise<void> {
  if (!isRecovery) {
    await requireLatestState(stack);
    await requireLastDeployed(stack);
  }
  const comparison = await compareWithState(stack, isRecovery);
  run.hasUnrecordedFiles = comparison?.needsRecord ?? false;
  const verdicts = comparison?.verdicts.filter(stopsRun) ?? [];
  if (verdicts.length > 0 && (run.context.request.push || !(await isUpToDate(run, stack)))) {
    Object.assign(run.outcome, { verdicts, refusals: verdicts.map(({ text }) => text) });
    throw new Error(reasonsIn(verdicts));
  }
  // A killed run, or plain Pulumi, can have left the recovery file outdated.
  stack.noteChange();
}

/** Removes the locks and settles the operations that an interrupted run has left. With `--refresh`, prepares the refresh. */
export async function repairState(run: StackRun, stack: EngineStack): Promise<void> {
  const { request, selection } = run.context;
  const { proxmox } = selection.files.shared;
  if (request.refresh) {
    // The program checks the conditions too, but the refresh comes before it.
    requireAllowed("up --refresh", await run.readConditions(stack));
    await requireRightEndpoints(stack, proxmox, true);
  }
  if (request.exclusive) await takeOver(stack);
  run.note(await settle(stack, run.operation, proxmox, run.plan?.facts.nodes));
  run.outcome.warnings.push(...(await correctLostVms(stack, selection.files, "up", run.operation)));
  if (request.refresh) {
    requireSameGroups(stack, proxmox);
    await excludeUnreadableImages(run, stack);
  }
}

/** Sets the inputs of the program that are not in the stack files. */
export async function prepareProgram(run: StackRun, stack: EngineStack, mode: Mode = { kind: "up" }): Promise<void> {
  const { engine, request } = run.context;
  if (request.lab && run.plan) await setLabSecrets(run.stack, engine.folders, run.plan);
  stack.mode = mode;
  stack.caller.reportsRemaining = mode.kind !== "recover";
  stack.caller.chartChecks = new CheckMemory();
}

/** Checks the access that the deployment needs before {@link leaveToGit} changes the state. */
export async function checkAccess({ context, plan }: StackRun, stack: EngineStack): Promise<void> {
  if (!plan || managedByGitIn(stack.opened, plan).length === 0) return;
  for (const steps of deploySteps()) await steps.requireAccess?.(context, [stack.name]);
}

/** Removes the objects that Argo CD or Flux now manages from the state, so that Pulumi does not delete them. */
export async function leaveToGit({ plan, outcome }: StackRun, stack: EngineStack): Promise<void> {
  if (plan) outcome.leftToGit = await leftToGit(stack, plan);
}
