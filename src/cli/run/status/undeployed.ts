/** Warns about changes that are not deployed yet, and about an `up` that has not finished. */

import { orrery, settingsPlace } from "../../../config/command-name.ts";
import type { Deployed } from "../../../model/facts.ts";
import { observe } from "../../../model/observation.ts";
import { isOfFamily } from "../../../model/resource-types.ts";
import { truncateList } from "../../../model/truncate-list.ts";
import type { ClusterState } from "../../cluster-state/cluster-state.ts";
import { deployedOf } from "../../state/deployed.ts";
import { hasPendingOperations, storedIn } from "../../state/format.ts";
import { dependsOnGit } from "../depends-on-git.ts";
import type { StackRun } from "../stack-run.ts";

/** Number of changes that a warning names. */
const namedChanges = 5;

export async function undeployedWarnings(run: StackRun, clusterState: ClusterState): Promise<string[]> {
  const { plan, outcome } = run;
  const { summary } = outcome;
  const { stored, deployed } = clusterState;
  const up = orrery(`up ${run.stack}`);
  const unfinished = await unfinishedRun(clusterState, stored?.hasOutputs ?? summary !== undefined);
  const warnings = unfinished ? [`${unfinished}; to continue, run ${up}`] : [];
  if (!plan || summary?.kind !== "cluster" || !stored?.hasOutputs) return warnings;
  const isHeld = plan.config.after !== undefined || Boolean(deployed.canaries && plan.config.rollout.canaries?.length);
  // Imported on demand, because it loads the Pulumi SDK.
  const { pendingChanges } = await import("../../summary/pending-changes.ts");
  const changes = pendingChanges(plan, summary, { stored, deployed, release: deployed.release, isHeld });
  warnings.push(...(await stagedWarnings(run, deployed)));
  if (changes.length === 0) return warnings;
  const list = truncateList(changes, namedChanges, { label: (more) => `and ${more}` }).join(", ");
  const deploy = dependsOnGit(plan) ? orrery(`up ${run.stack} --push`) : up;
  return [...warnings, `${settingsPlace()} has changes that are not deployed (${list}); to deploy them, run ${deploy}`];
}

/** Names the new versions of charts in a cluster with `after`, and why they wait. */
async function stagedWarnings({ plan, context, stack }: StackRun, deployed: Deployed): Promise<string[]> {
  if (plan?.config.after === undefined) return [];
  const { stagedChanges, waitingCharts } = await import("../../../program/charts/staged-charts.ts");
  if (stagedChanges(plan, deployed).length === 0) return [];
  const { after } = plan.config;
  const predecessor = await observe(async () => deployedOf((await context.engine.readState(after)) ?? {}));
  if (!predecessor.isKnown) return [`new charts wait, because the state of cluster ${after} cannot be read`];
  return waitingCharts(plan, deployed, predecessor.value, Date.now()).map(({ change, reason }) =>
    reason
      ? `chart ${change} waits, because ${reason}`
      : `chart ${change} is due; to deploy it, run ${orrery(`up ${stack}`)}`,
  );
}

async function unfinishedRun({ stack, state, stored }: ClusterState, hasOutputs: boolean): Promise<string | undefined> {
  const { length } = [...storedIn(state)].filter(({ type }) => !isOfFamily(type, "pulumi", "orrery"));
  if (length === 0) return undefined;
  const hasFailed = await stack.hasFailedUp();
  const failed = "the last `up` has failed";
  if (!hasOutputs) {
    const text = hasFailed ? `${failed}, and none has succeeded yet` : "the first `up` has not finished";
    return `${text} (resources so far: ${length})`;
  }
  if (hasFailed) return failed;
  // A run that is active or was killed has no result in the history.
  const isOpen = hasPendingOperations(state) || stored?.nodes.some(({ isUnfinished }) => isUnfinished);
  return isOpen ? "the last `up` has not finished" : undefined;
}
