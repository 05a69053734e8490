/**
 * Continues the blocked deletions of downstream machines. If Git or a controller has started one, no Pulumi resource
 * changes, so no hook would continue it.
 */

import type { ClusterSummary } from "../../../cli/summary/stack-summary.ts";
import { aboutStack } from "../../../config/hint-context.ts";
import { downstreamRollout, type RolloutSource } from "../../../config/rollout.ts";
import { messageOf } from "../../../model/message.ts";
import { LiveCluster, quick } from "../../../operations/clients/live-cluster.ts";
import { stateOf } from "../../../operations/managed/machine-states.ts";
import { machinesOf } from "../../../operations/managed/machines.ts";
import { advanceDeletions } from "../operations/worker-drains.ts";

/** Advances the deletions of the machines in a summary, and updates it. Returns the deleted pods, and why machines stay. */
export async function settleKeptMachines(
  stack: string,
  { downstream, kubeconfig }: Pick<ClusterSummary, "downstream" | "kubeconfig">,
  config: RolloutSource,
): Promise<string[]> {
  const { kubectl } = LiveCluster.atFile(kubeconfig, quick);
  const warnings: string[] = [];
  for (const entry of downstream) {
    const drains = { ...downstreamRollout(config, entry.name), log: (text: string) => void warnings.push(text) };
    const { kept, ready, total } = entry.machines ?? {};
    if (!entry.machines || !(kept || (ready !== total && drains.overrideBudgets?.length))) continue;
    try {
      const advance = async () => advanceDeletions(kubectl, await machinesOf(kubectl, entry.name), drains);
      warnings.push(...(await aboutStack({ name: `${stack}/${entry.name}`, hasArguments: false }, advance)));
      const machines = await machinesOf(kubectl, entry.name);
      entry.state = stateOf(machines);
      entry.machines.kept = machines.filter(({ isKept }) => isKept).length || undefined;
    } catch (error) {
      warnings.push(`cannot release the machines of the cluster ${entry.name}: ${messageOf(error)}`);
    }
  }
  return warnings;
}
