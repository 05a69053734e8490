/**
 * Applies `overrideBudgets` to the workers that Cluster API drains. Cluster API itself only offers a drain timeout,
 * which would override all disruption budgets.
 * Source: github.com/kubernetes-sigs/cluster-api, v1.14.2: machine_controller.go (`reconcileDelete` reports `DrainingNode`
 * only after the hooks; `drainNode` lists the pods again every 20 seconds, and ignores deleted ones on an unreachable node).
 */

import { explained, messageOf } from "../../../model/message.ts";
import type { Kubectl } from "../../../operations/clients/kubectl.ts";
import type { KubernetesNodes } from "../../../operations/clients/kubernetes-nodes.ts";
import { blockingBudgets, isOverridden } from "../../../operations/gate/blocking-budgets.ts";
import { type DrainOptions, deletePods, evictPods } from "../../../operations/gate/evict-pods.ts";
import { reachDownstream } from "../../../operations/managed/downstream-cluster.ts";
import type { Machine } from "../../../operations/managed/machines.ts";
import { machinesOf } from "../../../operations/managed/machines.ts";
import { pause } from "../../../util/wait.ts";
import { releaseKeptMachines } from "./kept-machines.ts";

/** Time for Cluster API to begin the drain of a machine that was released. */
const beginSeconds = 5;

/**
 * Releases the kept machines that lose no data, and finishes the drains that wait for an overridden budget. Returns why
 * it could not, and can be repeated.
 * @param machines all machines of one cluster
 * @param options @default no budget is overridden
 */
export async function advanceDeletions(
  management: Kubectl,
  machines: readonly Machine[],
  options?: DrainOptions,
): Promise<string[]> {
  const problems = await releaseKeptMachines(management, machines);
  if (!options?.overrideBudgets?.length) return problems;
  const [kept, ...others] = machines.filter(({ isKept }) => isKept);
  if (kept && problems.length <= others.length) {
    await pause(beginSeconds);
    machines = await machinesOf(management, kept.cluster);
  }
  for (const { cluster, node, isDraining } of machines) {
    if (!node || !isDraining) continue;
    try {
      const { kubernetes } = await reachDownstream(management, cluster);
      await explained("its Kubernetes API", finishDrain(node, kubernetes, options));
    } catch (error) {
      problems.push(`cannot finish the drain of ${node}: ${messageOf(error)}`);
    }
  }
  return problems;
}

async function finishDrain(node: string, api: KubernetesNodes, options: DrainOptions): Promise<void> {
  const budgets = await blockingBudgets(api.kubectl, node);
  const listed = budgets.filter(({ name }) => isOverridden(name, options.overrideBudgets));
  if (listed.length === 0) return;
  if ((await api.nodes()).some(({ name, ready }) => name === node && ready)) return evictPods(node, api, options);
  // Delete the pods directly. On a node that is down, evicted pods never terminate, so `kubectl drain` would hang.
  const pods = [...new Set(listed.flatMap((budget) => budget.pods))];
  if (listed.length === budgets.length) await deletePods(pods, node, api, { ...options, drainTimeoutSeconds: 0 });
}
