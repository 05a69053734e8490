/** The steps of `recover` for one stack that has a stack file. */

import type { EngineStack } from "../../../../cli/engine/engine.ts";
import { clearLastUp } from "../../../../cli/run/last-up.ts";
import { refreshMachines } from "../../../../cli/run/refresh.ts";
import type { StackRun } from "../../../../cli/run/stack-run.ts";
import { setResult, upWithRetry } from "../../../../cli/run/up/apply.ts";
import { checkCheckout, leaveToGit, prepareProgram, readStack, repairState } from "../../../../cli/run/up/prepare.ts";
import { reportFeatures } from "../../../../cli/run/up/report.ts";
import { deploy } from "../../../../cli/run/up.ts";
import { completeFrozenInputs } from "../../../../cli/state-repair/frozen-inputs.ts";
import type { RecoveryRun } from "../../../../program/mode.ts";
import { recovering } from "../recovering.ts";
import { deleteRecord, recordDeployedFile } from "../recovery-file/records.ts";
import { reportAbandonedRestore } from "../up/records.ts";
import { excludedBeforeRestore } from "./before-restore.ts";

export interface RecoveryStep extends RecoveryRun {
  /** Whether further steps follow. Otherwise, a successful `up` ends the recovery. @default false */
  continues?: boolean;
}

/** Refreshes and deploys a stack with the steps of `up`. `recover` reads the health of the add-ons at its own end. */
export async function redeploy(run: StackRun, step: RecoveryStep): Promise<void> {
  const stack = await readStack(run);
  await checkCheckout(run, stack, { isRecovery: true });
  await repairState(run, stack);
  await prepareProgram(run, stack, { ...step, kind: "recover" });
  if (step.awaitsEtcd) return installLostNodes(run, stack);
  await leaveToGit(run, stack);

  await deploy(run, stack);
  const { plan } = run;
  if (plan && !step.continues)
    for (const each of recovering())
      await each.afterDeploy?.(run, stack, plan, (current) => deploy(run, current, false));
  const { folders } = run.context.engine;
  recordDeployedFile(folders, run.stack);
  if (!step.continues) deleteRecord(folders, run.stack, "recovering");

  if (run.isShutDown) return;
  reportAbandonedRestore(run);
  await reportFeatures(run, stack);
}

/** Deploys only what needs no etcd. */
async function installLostNodes(run: StackRun, stack: EngineStack): Promise<void> {
  const planned = run.plan?.facts.nodes;
  await refreshMachines(run, stack);
  await completeFrozenInputs(stack, planned);
  await clearLastUp(run, stack);
  const exclude = excludedBeforeRestore(await stack.state.read(), planned);
  run.touched = true;
  await upWithRetry(run, stack, { ...run.begin("installing the lost nodes"), exclude });
  setResult(run);
}
