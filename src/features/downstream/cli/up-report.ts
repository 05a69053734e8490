import { clusterFiles } from "../../../cli/cluster-state/cluster-files.ts";
import type { EngineStack } from "../../../cli/engine/engine.ts";
import { waitsOf } from "../../../cli/run/last-up.ts";
import type { StackRun } from "../../../cli/run/stack-run.ts";
import { settleKeptMachines } from "./blocked-deletions.ts";
import { reportDownstreamAddons } from "./downstream-addons.ts";
import { machineWarnings, readFolderWarnings } from "./downstream-warnings.ts";
import { reportTenantIds } from "./tenant-ids.ts";

/** Controllers create downstream clusters after `up`, so their problems are only warnings. */
export async function reportDownstreamClusters(run: StackRun, stack: EngineStack): Promise<void> {
  const { plan } = run;
  const { summary, warnings } = run.outcome;
  if (!plan?.downstream || summary?.kind !== "cluster") return;
  warnings.push(...machineWarnings(run.stack, summary.downstream, plan.downstream.delivery));
  warnings.push(...(await settleKeptMachines(run.stack, summary, plan.config)));
  if (run.touched) warnings.push(...((await waitsOf(run, stack)) ?? []));
  await reportDownstreamAddons(run, stack);
  await reportTenantIds(run);
  const { kubeconfig } = clusterFiles(run.context.engine.folders, run.stack);
  warnings.push(...(await readFolderWarnings(run.stack, kubeconfig, Object.keys(plan.downstream.files))));
}
