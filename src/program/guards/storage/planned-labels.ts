/** Predicts the labels that the nodes have after a run, for the node affinity of volumes. Pure functions. */

import type { Deployed, NodePlan } from "../../../model/facts.ts";
import { type LabeledNode, zoneLabel } from "../../../operations/observed/storage/volume-affinity.ts";
import type { StorageNode } from "../../../operations/observed/storage/volume-types.ts";
import { withOlderKeys } from "../../../talos/config/forms/fold.ts";
import { requiredPatches } from "../../../talos/config/patches/patches.ts";
import { settingAt, stackPatches } from "../../../talos/config/patches/stack-patches.ts";
import type { ClusterPlan } from "../../plan/plan.ts";

const hostnameLabel = "kubernetes.io/hostname";
const regionLabel = "topology.kubernetes.io/region";

/** Returns the hosts that a node's zone label can still name, although its VM belongs on another one. */
export function formerHosts({ name, vm }: NodePlan, deployed: Deployed): string[] {
  const { host, plannedHost, formerVm } = deployed.nodes.get(name) ?? {};
  return [host, plannedHost, formerVm?.host].flatMap((each) => (vm && each && each !== vm.host ? each : []));
}

/** Returns whether the stack file sets a node's zone, its region, or a similar label of a driver. */
export function setsTopology(node: NodePlan, { config }: ClusterPlan): boolean {
  return Object.keys({ ...node.settings.labels, ...patchedLabels(node, config) }).some((key) =>
    key.startsWith("topology."),
  );
}

function patchedLabels(node: NodePlan, config: ClusterPlan["config"]): Record<string, string> {
  return labelsIn(withOlderKeys(stackPatches(config, node)).map(({ content }) => content));
}

function labelsIn(patches: readonly unknown[]): Record<string, string> {
  const entries = patches.flatMap((patch) => Object.entries(settingAt(patch, "machine.nodeLabels") ?? {}));
  return Object.fromEntries(entries.filter(([, value]) => typeof value === "string"));
}

export function plannedLabels(
  node: NodePlan,
  { config, addons, facts: { nodes: all } }: ClusterPlan,
  running: readonly StorageNode[],
  deployed: Deployed,
): LabeledNode {
  const { name, vm, settings } = node;
  const current = running.find((each) => each.name === name);
  // Only predict a new zone if the current one names a former host, because a patch can have set any other zone.
  const followsHost = !current || formerHosts(node, deployed).includes(current.zone ?? "");
  const zone = vm && followsHost && { [zoneLabel]: vm.host };
  // The labels of add-ons override those of the pool, and patches override both.
  const ofAddons = labelsIn(addons.flatMap(({ machine }) => requiredPatches(machine, node)));
  const ofPool = Object.fromEntries(Object.entries(settings.labels ?? {}).filter(([key]) => !(key in ofAddons)));
  const labels = {
    [hostnameLabel]: name,
    ...ofAddons,
    ...current?.labels,
    ...zone,
    ...ofPool,
    ...patchedLabels(node, config),
  };
  if (current) return { name, labels };
  const ofPools = all.flatMap((each) => Object.keys(each.settings.labels ?? {}));
  const known = [hostnameLabel, zoneLabel, regionLabel, ...ofPools];
  // A CSI driver labels each node that it runs on, so expect a new node to get the labels that all untainted nodes
  // have, with unknown values.
  const open = running.filter(({ taints }) => taints.length === 0);
  const ofDrivers = Object.keys(open[0]?.labels ?? {}).filter(
    (key) => !known.includes(key) && open.every((each) => key in each.labels),
  );
  return { name, labels, unknownLabels: [...(vm ? [regionLabel] : []), ...ofDrivers] };
}
