import { clusterFiles } from "../../../cli/cluster-state/cluster-files.ts";
import type { EngineStack } from "../../../cli/engine/engine.ts";
import { awaitsGit } from "../../../cli/run/last-up.ts";
import type { StackRun } from "../../../cli/run/stack-run.ts";
import { summaryOf } from "../../../cli/summary/stack-summary.ts";
import { observe } from "../../../model/observation.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { isRehearsal } from "../../../operations/snapshots/rehearsal.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { stoppedBy } from "../../../util/run-tool.ts";
import { awaitedItems } from "../../backups/operations/data/presence.ts";
import { deployedSteps, missingItems } from "../../backups/operations/data/step-record.ts";
import { hasClustersInGit } from "../plan/further-files.ts";
import { compareWithGit } from "./git-status.ts";
import { waitForAddons, waitForClusters } from "./git-waits.ts";

/** Waits for Argo CD or Flux, and deploys again if the first deployment has missed what they create. */
export async function finishFromGit(
  run: StackRun,
  first: EngineStack,
  plan: ClusterPlan,
  deploy: (stack: EngineStack) => Promise<void>,
): Promise<void> {
  if (!plan.addons.some(({ name }) => name === "argocd" || name === "flux") || (await isGitBehind(run))) return;
  const stack = await run.context.engine.openOrCreate(run.stack);
  await tolerate(run, () => waitForAddons(run, stack, plan));
  await tolerate(run, () => waitForClusters(run, plan));
  if (!(await awaitsGit(stack))) {
    // The warnings about downstream clusters come from the summary, which is older than their machines.
    if (hasClustersInGit(plan))
      run.outcome.summary = await summaryOf(run.context.engine.folders, run.stack, await stack.outputs());
    return;
  }
  await tolerate(run, () => waitForData(run, stack));
  // Steps that have finished do not repeat their warnings. The next deployment starts the pending backups.
  const pending = run.warningsWith("pending-backup").map(({ text }) => text);
  const ofSteps = run.warnings.filter((text) => !pending.includes(text));
  stack.mode = first.mode;
  Object.assign(stack.caller, first.caller);
  run.earlierChanges = run.changes;
  await deploy(stack);
  run.outcome.result = "changed";
  run.outcome.warnings.push(...ofSteps.filter((text) => !run.warnings.includes(text)));
}

/** Warns if Git lacks files, for which a wait would be in vain. A rehearsal must not advise a push. */
async function isGitBehind(run: StackRun): Promise<boolean> {
  const { outcome } = run;
  const warning = isRehearsal() ? undefined : await compareWithGit(run);
  // No warning if Git cannot be read: a new computer can lack the credentials, which only the cluster needs.
  if (!outcome.git?.outdated.length) return false;
  if (warning) outcome.warnings.push(warning);
  return true;
}

/** One broken add-on must not keep the data of the others from being backed up. `recover` reports the causes at its end. */
async function tolerate(run: StackRun, wait: () => Promise<void>): Promise<void> {
  if (!(await observe(wait)).isKnown) run.stopped.throwIfAborted();
}

/** Applications follow the add-ons, and create the data that had no backup. */
async function waitForData(run: StackRun, { deployed }: EngineStack): Promise<void> {
  const items = deployedSteps(deployed).flatMap((step) => (step.present && !step.downstream ? missingItems(step) : []));
  if (items.length === 0) return;
  run.begin("waiting for the data to back up");
  const { kubectl } = LiveCluster.atFile(clusterFiles(run.context.engine.folders, run.stack).kubeconfig);
  await stoppedBy(run.stopped, () => awaitedItems(items, kubectl, (text) => run.tracker.show(text)));
}
