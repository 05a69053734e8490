/** A machine can wait for `up` although no resource changes, because Git or a controller has deleted it. */
import { messageOf } from "../../facts/message.ts";
import { quickRequests } from "../../operations/clients/query-cluster.ts";
import { releaseKeptMachines } from "../../operations/downstream/kept-machines.ts";
import { machinesOf } from "../../operations/downstream/machines.ts";
import { stateOf } from "../summary/downstream-states.ts";
import type { ClusterSummary } from "../summary/stack-summary.ts";

/** Releases the kept machines in a summary, and updates it. Returns why the others stay. */
export async function settleKeptMachines({ downstream, kubeconfig }: ClusterSummary): Promise<string[]> {
  const kubectl = quickRequests(kubeconfig);
  const warnings: string[] = [];
  for (const entry of downstream) {
    if (!entry.machines?.kept) continue;
    try {
      warnings.push(...(await releaseKeptMachines(kubectl, await machinesOf(kubectl, entry.name))));
      const machines = await machinesOf(kubectl, entry.name);
      entry.state = stateOf(machines);
      entry.machines.kept = machines.filter(({ isKept }) => isKept).length || undefined;
    } catch (error) {
      warnings.push(`cannot release the machines of the cluster ${entry.name}: ${messageOf(error)}`);
    }
  }
  return warnings;
}
