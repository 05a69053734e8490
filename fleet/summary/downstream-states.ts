import { queryCluster } from "../../operations/clients/query-cluster.ts";
import { describeMachines, type Machine, parseMachines, resourceTypes } from "../../operations/downstream/machines.ts";

/** Reads the status of the machines of downstream clusters from a management cluster, as text by cluster. */
export async function readDownstreamStates(
  kubeconfig: string,
  clusters: readonly string[],
): Promise<Map<string, string> | undefined> {
  const text = await queryCluster(kubeconfig, resourceTypes.machine, "--all-namespaces");
  if (text === undefined) return undefined;
  const machines = parseMachines(text);
  return new Map(clusters.map((name) => [name, stateOf(machines.filter(({ cluster }) => cluster === name))]));
}

export const noMachines = "no machines";

/** Describes the state of machines: `2 of 3 machines ready (not media-workers-x7k2p (Provisioned))`. */
export function stateOf(machines: readonly Machine[]): string {
  if (machines.length === 0) return noMachines;
  const missing = machines.filter(({ ready }) => !ready);
  const ready = `${machines.length - missing.length} of ${machines.length} machines ready`;
  return missing.length > 0 ? `${ready}, not ${describeMachines(missing)}` : ready;
}
