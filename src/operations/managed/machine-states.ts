import type { KubeconfigPath } from "../../model/kubeconfig.ts";
import { observe } from "../../model/observation.ts";
import { resourceTypes } from "../clients/custom-objects.ts";
import { LiveCluster, quick } from "../clients/live-cluster.ts";
import { describeMachines, type Machine, parseMachines } from "./machines.ts";

/** Reads the machines of downstream clusters from a management cluster, by cluster; undefined if that fails. */
export async function readDownstreamMachines(
  kubeconfig: KubeconfigPath,
  clusters: readonly string[],
): Promise<Map<string, Machine[]> | undefined> {
  const { kubectl } = LiveCluster.atFile(kubeconfig, quick);
  const text = await observe(() => kubectl("get", resourceTypes.machine, "--all-namespaces", "--output", "json"));
  if (!text.isKnown) return undefined;
  const machines = parseMachines(text.value);
  return new Map(clusters.map((name) => [name, machines.filter(({ cluster }) => cluster === name)]));
}

/** Describes the state of machines: `2 of 3 machines ready (not media-workers-x7k2p (Provisioned))`. */
export function stateOf(machines: readonly Machine[]): string {
  if (machines.length === 0) return "no machines";
  const missing = machines.filter(({ ready }) => !ready);
  const ready = `${machines.length - missing.length} of ${machines.length} machines ready`;
  return missing.length > 0 ? `${ready}, not ${describeMachines(missing)}` : ready;
}
