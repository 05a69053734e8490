/** Decides which stacks are printed without their nodes, add-ons and files. Pure functions. */
import type { RunOutcome, StackOutcome } from "./outcome.ts";
import { causesOf } from "./platform-text.ts";
import type { ClusterSummary } from "./stack-summary.ts";

/**
 * Returns whether the details of a stack would add nothing: it is in order, and either `up` has left it unchanged, or
 * `status` shows it among all others. Warnings are printed either way.
 * @param isOverview whether the command names no stack
 */
export function isBrief({ verb }: RunOutcome, stack: StackOutcome, isOverview: boolean): boolean {
  const { result, summary, health, conditions = [] } = stack;
  const isRoutine = verb === "status" ? isOverview && result === "shown" : verb === "up" && result === "unchanged";
  if (!isRoutine || conditions.length > 0 || (health && health.state !== "healthy")) return false;
  return summary?.kind !== "cluster" || isSettled(summary);
}

function isSettled(cluster: ClusterSummary): boolean {
  // During an upgrade, only the table shows which node runs which version.
  if (cluster.upgradingTo || cluster.canaries || causesOf(cluster).length > 0) return false;
  return (
    cluster.nodes.every(({ state }) => state === "ready" || state === "offline") &&
    cluster.downstream.every(
      ({ machines, addons = [] }) =>
        machines?.ready && machines.ready === machines.total && addons.every(({ state }) => state === "delivered"),
    )
  );
}
