/** Reports what a stack still needs an `up` for. */
import { orrery, settingsPlace } from "../../config/command-name.ts";
import { isOfFamily } from "../../facts/resource-types.ts";
import type { ClusterPicture } from "../picture/cluster-picture.ts";
import type { StackRun } from "../run/stack-run.ts";
import { hasPendingOperations, resourcesOf } from "../state/format.ts";

/** Number of changes that a warning names. */
const namedChanges = 5;

export async function undeployedWarnings(run: StackRun, picture: ClusterPicture): Promise<string[]> {
  const { plan, outcome } = run;
  const { summary } = outcome;
  const { stored, deployed } = picture;
  const up = orrery(`up ${run.stack}`);
  const unfinished = await unfinishedRun(picture, stored?.hasOutputs ?? summary !== undefined);
  const warnings = unfinished ? [`${unfinished}; to continue, run ${up}`] : [];
  if (!plan || summary?.kind !== "cluster" || !stored?.hasOutputs) return warnings;
  const isHeld = plan.config.after !== undefined || Boolean(deployed.canaries && plan.config.rollout.canaries?.length);
  // Imported on demand, because it loads the Pulumi SDK.
  const { pendingChanges } = await import("./pending-changes.ts");
  const changes = pendingChanges(plan, summary, { stored, release: deployed.release, isHeld });
  if (changes.length === 0) return warnings;
  const others = changes.length > namedChanges ? `, and ${changes.length - namedChanges} more` : "";
  const list = changes.slice(0, namedChanges).join(", ") + others;
  return [...warnings, `${settingsPlace()} has changes that are not deployed (${list}); to deploy them, run ${up}`];
}

async function unfinishedRun(
  { stack, state, stored }: ClusterPicture,
  hasOutputs: boolean,
): Promise<string | undefined> {
  const { length } = resourcesOf(state).filter(({ type }) => !isOfFamily(type, "pulumi", "orrery"));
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
