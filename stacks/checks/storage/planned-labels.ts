/** Predicts the labels that the nodes have after a run, for the node affinity of volumes. Pure functions. */
import type { Deployed, NodePlan } from "../../../model/facts.ts";
import { type LabeledNode, zoneLabel } from "../../../operations/observed/storage/volume-affinity.ts";
import type { StorageNode } from "../../../operations/observed/storage/volume-types.ts";

const hostnameLabel = "kubernetes.io/hostname";
const regionLabel = "topology.kubernetes.io/region";

/** Returns the hosts that a node's zone label can still name, although its VM belongs on another one. */
export function formerHosts({ name, vm }: NodePlan, deployed: Deployed): string[] {
  const { host, plannedHost, formerVm } = deployed.nodes.get(name) ?? {};
  return [host, plannedHost, formerVm?.host].flatMap((each) => (vm && each && each !== vm.host ? each : []));
}

export function plannedLabels(
  node: NodePlan,
  all: readonly NodePlan[],
  running: readonly StorageNode[],
  deployed: Deployed,
): LabeledNode {
  const { name, vm, settings } = node;
  const current = running.find((each) => each.name === name);
  // A patch can have set a zone that is not a host.
  const followsHost = !current || formerHosts(node, deployed).includes(current.zone ?? "");
  const zone = vm && followsHost && { [zoneLabel]: vm.host };
  const labels = { [hostnameLabel]: name, ...current?.labels, ...zone, ...settings.labels };
  if (current) return { name, labels };
  const ofPools = all.flatMap((each) => Object.keys(each.settings.labels ?? {}));
  const known = [hostnameLabel, zoneLabel, regionLabel, ...ofPools];
  // A driver labels each node that it runs on.
  const open = running.filter(({ taints }) => taints.length === 0);
  const ofDrivers = Object.keys(open[0]?.labels ?? {}).filter(
    (key) => !known.includes(key) && open.every((each) => key in each.labels),
  );
  return { name, labels, unknownLabels: [...(vm ? [regionLabel] : []), ...ofDrivers] };
}
