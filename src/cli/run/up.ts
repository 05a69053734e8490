/**
 * The steps of `up` for one stack. Before them, `runRequest` in run.ts has read and checked all stack files. It calls `up`
 * for the stack `shared` first, and then for the clusters in parallel. `replace` and `recover` compose the same steps.
 */

import { sharedStack } from "../../program/names.ts";
import { writeClusterFiles } from "../cluster-state/cluster-files.ts";
import type { EngineStack, StackOutputs } from "../engine/engine.ts";
import { completeFrozenInputs } from "../state-repair/frozen-inputs.ts";
import { aroundApply, aroundDeployment } from "./deploy-steps.ts";
import { deployRefreshed } from "./refresh.ts";
import type { StackRun } from "./stack-run.ts";
import { apply, finishDeployment, readResult, updateLastUp, waitForReadyNodes } from "./up/apply.ts";
import { confirmDeployment } from "./up/confirm.ts";
import { checkAccess, checkCheckout, leaveToGit, prepareProgram, readStack, repairState } from "./up/prepare.ts";
import { checkClusters, needsUpdate, outputsOf, previewChanges, skipIfUpToDate } from "./up/preview.ts";
import { reportResult } from "./up/report.ts";

export async function up(run: StackRun): Promise<void> {
  // Read, plan and check.
  const stack = await readStack(run);
  await checkCheckout(run, stack);
  await repairState(run, stack);
  await prepareProgram(run, stack);
  await checkAccess(run, stack);
  await leaveToGit(run, stack);

  // Build and apply.
  await aroundDeployment(run, stack, (current) => deploy(run, current));
  await finishDeployment(run, stack);

  await reportResult(run, stack);
}

/** @param refresh whether the state is first compared with the running resources. @default as the request says */
export async function deploy(run: StackRun, stack: EngineStack, refresh = run.context.request.refresh): Promise<void> {
  if (await skipIfUpToDate(run, stack)) return;
  const change = (): Promise<StackOutputs> => previewAndApply(run, stack);
  const outputs = refresh ? await deployRefreshed(run, stack, change) : await change();
  writeClusterFiles(run.context.engine.folders, run.stack, outputs);
  await waitForReadyNodes(run);
  await updateLastUp(run, stack);
  await readResult(run, stack, outputs);
}

/**
 * Runs Pulumi's engine twice: for the preview, and to apply the changes. Each time, the program in index.ts runs its guards
 * and builds the resources.
 */
async function previewAndApply(run: StackRun, stack: EngineStack): Promise<StackOutputs> {
  await completeFrozenInputs(stack, run.plan?.facts.nodes);
  if (run.context.options.previewFirst) {
    await previewChanges(run, stack);
    if (!(await needsUpdate(run, stack))) return outputsOf(run, stack);
  }
  if (run.stack === sharedStack) await checkClusters(run);
  await confirmDeployment(run, stack);
  return aroundApply(run, stack, () => apply(run, stack));
}
