import { removeClusterFiles } from "../cluster-state/cluster-files.ts";
import { requireCurrent } from "../conditions/checkout.ts";
import { requireSavedSerial } from "../conditions/stack-records.ts";
import { setLabSecrets } from "../lab/random-secrets.ts";
import { resourcesOf } from "../state/format.ts";
import { correctLostVms } from "../state-repair/lost-vms.ts";
import { settle } from "../state-repair/settle.ts";
import { deploySteps } from "./deploy-steps.ts";
import type { StackRun } from "./stack-run.ts";

export async function destroy(run: StackRun): Promise<void> {
  const { engine, request, selection } = run.context;
  const { folders } = engine;
  const opening = run.begin("opening");
  const stack = await engine.open(run.stack);
  run.outcome.result = "absent";
  if (!stack) return;
  await requireCurrent(stack);
  // Only check the saved copy of the state here. The program compares the serial with the one in the cluster.
  await requireSavedSerial(stack);
  run.note(await settle(stack, opening, selection.files.shared.proxmox));
  run.outcome.warnings.push(...(await correctLostVms(stack, selection.files, "destroy", opening)));
  const resources = resourcesOf(await stack.state.read());
  if (resources.length === 0) return;
  // The program runs during a destroy and requires all secrets, including new ones.
  if (request.lab && run.plan) await setLabSecrets(run.stack, folders, run.plan);
  run.touched = true;
  await stack.destroy(run.begin("destroying", resources.length));
  run.outcome.result = "destroyed";
  removeClusterFiles(folders, run.stack);
  for (const steps of deploySteps()) steps.afterDestroy?.(run);
}
