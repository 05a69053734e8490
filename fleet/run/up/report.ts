/** The last steps of `up`, which add the health and the warnings of a cluster to the outcome. */
import { join } from "node:path";
import { describeWait } from "../../../operations/downstream/control-plane-waits.ts";
import { clusterInState } from "../../../operations/picture/deployed-nodes.ts";
import { abandonRestore, restoreRecordIn } from "../../../operations/restore/restore-record.ts";
import type { EngineStack } from "../../engine/engine.ts";
import { clusterFiles } from "../../picture/cluster-files.ts";
import { deployedOf } from "../../state/deployed.ts";
import { machineWarnings, readFolderWarnings } from "../../summary/downstream-warnings.ts";
import { reportDownstreamAddons } from "../downstream-addons.ts";
import { reportGit } from "../git-status.ts";
import { settleKeptMachines } from "../kept-machines.ts";
import { waitsOf } from "../last-up.ts";
import { reportPausedApplications } from "../paused-applications.ts";
import { addPlatform } from "../platform.ts";
import { addRemaining } from "../remaining.ts";
import type { StackRun } from "../stack-run.ts";
import { reportTenantIds } from "../tenant-ids.ts";

export async function reportResult(run: StackRun, stack: EngineStack): Promise<void> {
  if (run.isShutDown) return;
  reportAbandonedRestore(run);
  await reportCluster(run, stack);
  await reportPausedApplications(run);
  await reportDownstreamClusters(run, stack);
}

/** Deletes the record of an unfinished restore, which does not fit the deployed cluster, and warns of it. */
export function reportAbandonedRestore({ fleet, stack, outcome }: StackRun): void {
  outcome.warnings.push(...abandonRestore(restoreRecordIn(join(fleet.engine.folders.root, stack))));
}

/** Reports the health of the add-ons, the settings that are not in effect, and the files that Git lacks. */
async function reportCluster(run: StackRun, stack: EngineStack): Promise<void> {
  if (!run.plan) return;
  const { engine, request } = run.fleet;
  const state = run.touched ? await engine.readState(run.stack) : undefined;
  const deployed = state ? deployedOf(state) : stack.deployed;
  await Promise.all([addPlatform(run, stack, deployed), addRemaining(run, clusterInState(deployed))]);
  if (!request.push) await reportGit(run);
}

/** Controllers create downstream clusters after `up`, so their problems are only warnings. */
export async function reportDownstreamClusters(run: StackRun, stack: EngineStack): Promise<void> {
  const { plan } = run;
  const { summary, warnings } = run.outcome;
  if (!plan?.downstream || summary?.kind !== "cluster") return;
  warnings.push(...machineWarnings(run.stack, summary.downstream, plan.downstream.delivery));
  warnings.push(...(await settleKeptMachines(run.stack, summary, plan.config)));
  if (run.touched) for (const wait of (await waitsOf(run, stack)) ?? []) warnings.push(describeWait(run.stack, wait));
  await reportDownstreamAddons(run, stack);
  await reportTenantIds(run);
  const { kubeconfig } = clusterFiles(run.fleet.engine.folders, run.stack);
  warnings.push(...(await readFolderWarnings(run.stack, kubeconfig, Object.keys(plan.downstream.files))));
}
