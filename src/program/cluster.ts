/** The stack of a cluster. */
import { Network } from "../../components/network.ts";
import { PlatformAddons } from "../../components/platform-addons.ts";
import type { StackPlan } from "../../components/stack-plan.ts";
import { TalosCluster } from "../../components/talos-cluster.ts";
import { TalosImage } from "../../components/talos-image.ts";
import type { StackFiles } from "../config/index.ts";
import { keepEarlierKeys } from "../features/backups/guards/earlier-keys.ts";
import { RecoveryFileSaver } from "../features/backups/operations/recovery-file.ts";
import { backupStoreOf } from "../features/backups/plan/backup-store.ts";
import { backUpUpgradedAddons } from "../features/backups/plan/upgraded-addons.ts";
import { sendReport } from "../operations/hooks/hooks.ts";
import { isMocked } from "../operations/sdk-patches/mock-monitor.ts";
import { outputsBeforeRestore } from "./cluster/before-restore.ts";
import { checkedPlan } from "./cluster/checked-plan.ts";
import { composeCluster } from "./cluster/composition.ts";
import { clusterOutputs, outputsAfterNodes } from "./cluster/outputs.ts";
import { plannedRecords } from "./cluster/record.ts";
import { observeRuleLists } from "./cluster/rule-lists.ts";
import { beginClusterRun } from "./cluster/run.ts";
import { readStackInputs } from "./cluster/stack-inputs.ts";
import { checkSkippedCreations } from "./guards/flags/check-flags.ts";
import { mockedCluster } from "./mocked-stack.ts";
import type { Outputs, ProgramOptions } from "./options.ts";
import { registerOutputChanges } from "./output-changes.ts";
import { clusterOutputsIn } from "./read/cluster-outputs.ts";
import { viewOf } from "./summary/comparison.ts";

/** The four components of a cluster. A site's program can pass its own function `compose` instead. */
function fourComponents(plan: StackPlan): undefined {
  const image = new TalosImage(plan.name, { plan });
  const network = new Network(plan.name, { plan });
  const cluster = new TalosCluster(plan.name, { plan, image, network });
  new PlatformAddons(plan.name, { plan, cluster });
}

/** Registers the resources of a cluster, and returns the outputs of its stack. */
export async function runCluster(stack: string, site: StackFiles, options: ProgramOptions): Promise<Outputs> {
  const compose = options.compose ?? fourComponents;
  if (isMocked()) return mockedCluster(stack, site, options, compose);

  // Read the state, the outputs of `shared`, and the guests on the hosts.
  const recoveryFile = await RecoveryFileSaver.open(stack, site, options);
  const { run, guard, files } = await beginClusterRun(stack, site, options);
  return guard.around(async () => {
    await keepEarlierKeys(stack, run);
    const stackInputs = await readStackInputs(stack, files, run);

    // Plan the cluster as plain values, and check the plan against what runs.
    const plan = await checkedPlan(stack, files, stackInputs, run);
    await checkSkippedCreations(stack, run.apiContext.state, plan);
    await observeRuleLists(plan);
    recoveryFile?.begin(backupStoreOf(plan) !== undefined && !run.deployed.outputs?.().backupStore);
    await backUpUpgradedAddons(plan);

    // Build the components, followed by `DownstreamClusters` if the stack file has any.
    const composed = await composeCluster(plan, stackInputs, compose, options.checkProviders);
    if (!run.deployed.hasSecrets) recoveryFile?.saveWith(composed.talos.snapshotPassword);

    // Apply: the engine now calls the providers, and hooks decide when a running node can change. The program only
    // waits for that, and returns the outputs.
    if (plan.recovery?.awaitsEtcd) return outputsBeforeRestore(plan, composed.talos);
    const outputs = clusterOutputs(plan, composed);
    const { state } = run.apiContext;
    if (!plan.destroying) registerOutputChanges(state, plannedRecords(outputs), clusterOutputsIn(state));
    // The outputs of the stack are those of the user's program.
    if (options.own) sendReport({ kind: "cluster-view", view: viewOf(outputs) });
    const nodeChanges = outputsAfterNodes(plan, composed).then(async (late) => {
      await run.deployment?.end(composed.talos.kubeconfig);
      return late;
    });
    return { ...outputs, nodeChanges };
  });
}
