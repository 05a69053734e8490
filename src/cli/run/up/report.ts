/** The last steps of `up`, which add the health and the warnings of a cluster to the outcome. */
import { join } from "node:path";
import { keepGoodBackupsOf } from "../../../features/backups/cli/up/good-backups.ts";
import { erasuresIn, markErasures } from "../../../features/backups/operations/data/erasures.ts";
import { abandonRestore, restoreRecordIn } from "../../../features/backups/operations/restore/restore-record.ts";
import { reportDownstreamAddons } from "../../../features/downstream/cli/downstream-addons.ts";
import { machineWarnings, readFolderWarnings } from "../../../features/downstream/cli/downstream-warnings.ts";
import { reportTenantIds } from "../../../features/downstream/cli/tenant-ids.ts";
import { describeWait } from "../../../features/downstream/operations/control-plane-waits.ts";
import { reportGit } from "../../../features/gitops/cli/git-status.ts";
import { reportPausedApplications } from "../../../features/gitops/cli/paused-applications.ts";
import type { Deployed } from "../../../model/facts.ts";
import { revealed } from "../../../model/secret-marks.ts";
import { quickRequests } from "../../../operations/clients/query-cluster.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import { clusterFiles } from "../../cluster-state/cluster-files.ts";
import type { EngineStack } from "../../engine/engine.ts";
import { deployedOf } from "../../state/deployed.ts";
import { settleKeptMachines } from "../blocked-deletions.ts";
import { waitsOf } from "../last-up.ts";
import type { StackRun } from "../stack-run.ts";
import { addRemaining } from "../status/pending-settings.ts";
import { addPlatform } from "../status/platform.ts";

export async function reportResult(run: StackRun, stack: EngineStack): Promise<void> {
  if (run.isShutDown) return;
  reportAbandonedRestore(run);
  await markLostVolumes(run);
  await keepGoodBackupsOf(run, stack);
  await reportCluster(run, stack);
  await reportPausedApplications(run);
  await reportDownstreamClusters(run, stack);
}

/** Deletes the record of a restore, which does not fit the deployed cluster, and warns of an unfinished one. */
export function reportAbandonedRestore({ context, stack, outcome }: StackRun): void {
  outcome.warnings.push(...abandonRestore(restoreRecordIn(join(context.engine.folders.root, stack))));
}

/** The program does that too, but an `up` without changes skips it. */
async function markLostVolumes({ context, stack, outcome: { summary, warnings } }: StackRun): Promise<void> {
  if (summary?.kind !== "cluster") return;
  await markErasures(erasuresIn(join(context.engine.folders.root, stack)), {
    withKubectl: (work) => work(quickRequests(summary.kubeconfig)),
    warn: (text) => void (warnings.includes(text) || warnings.push(text)),
  });
}

/** Reports the health of the add-ons, the settings that are not in effect, and the files that Git lacks. */
async function reportCluster(run: StackRun, stack: EngineStack): Promise<void> {
  if (!run.plan) return;
  const { engine, request } = run.context;
  const state = run.touched ? await engine.readState(run.stack) : undefined;
  const deployed = state ? deployedOf(state) : stack.deployed;
  let decrypted: Promise<Deployed> | undefined;
  const configurationOf = async (node: string): Promise<string | undefined> => {
    const { storedConfiguration } = await import("../../../operations/pending-settings/machine-configuration.ts");
    decrypted ??= stack.state.read({ showSecrets: true }).then((each) => deployedOf(revealed(each)));
    return storedConfiguration(await decrypted, node);
  };
  await Promise.all([
    addPlatform(run, stack, deployed),
    addRemaining(run, clusterInState(deployed), deployed, { configurationOf }),
  ]);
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
  const { kubeconfig } = clusterFiles(run.context.engine.folders, run.stack);
  warnings.push(...(await readFolderWarnings(run.stack, kubeconfig, Object.keys(plan.downstream.files))));
}
