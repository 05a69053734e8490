/**
 * Keeps the network plugin from using an address family for which nodes have no pod range. A node only gets ranges when
 * it registers, and Cilium's agent does not start without one for each enabled family.
 * Source: github.com/kubernetes/kubernetes, pkg/controller/nodeipam/ipam/range_allocator.go (`AllocateOrOccupyCIDR`);
 * github.com/cilium/cilium ("required IPv6 PodCIDR not available").
 */

import { valueAt } from "../../../config/schema-tree.ts";
import type { Deployed, Family } from "../../../model/facts.ts";
import type { Hazard } from "../../../model/hazard.ts";
import { known, type Observation } from "../../../model/observation.ts";
import { familyOf } from "../../../model/ranges.ts";
import type { LiveFacts } from "../../../operations/guards/live-facts.ts";
import type { ClusterPlan } from "../../plan/plan.ts";

const path = "network.podSubnets";
const manual = 'follow "Add an address family" in docs/networks.md';

/**
 * Finds nodes that lack a pod range of the second address family. The result is unknown if the run enables a family in
 * Cilium, and the nodes cannot be checked.
 */
export async function podFamilyHazards(
  { facts, addons, config }: ClusterPlan,
  deployed: Deployed,
  live: LiveFacts,
): Promise<Observation<Hazard[]>> {
  // Only check the second range, because the first address family cannot change.
  const [, range] = facts.addresses.podSubnets;
  if (range === undefined) return known([]);
  const family = familyOf(range);
  const cilium = addons.find(({ name }) => name === "cilium");
  if (!cilium) {
    const canBeAdded = config.network.mode === "external" && !config.allowNetworkPluginChange;
    return known(canBeAdded ? await otherPluginHazards(range, live) : []);
  }
  if (!needsRange(cilium.values, family)) return known([]);
  const before = deployed.chartOf?.("cilium")?.values;
  const isEnabling = before !== undefined && !needsRange(before, family);
  // In the network modes other than `external`, nodes always have both families, so only a change needs the check.
  if (!isEnabling && config.network.mode !== "external") return known([]);
  const nodes = await live.podRanges();
  if (!nodes.isKnown) return isEnabling ? nodes : known([]);
  const lacking = facts.nodes.flatMap(({ name }) => {
    const families = nodes.value[name]?.map(familyOf);
    return families && !families.includes(family) && (isEnabling || families.length > 0) ? name : [];
  });
  if (lacking.length === 0) return known([]);
  const message = `Cilium cannot start on ${lacking.join(", ")}, because only nodes that register again get a part of this range`;
  const hint = `set addons.cilium.values.${family}.enabled to false, and ${manual}`;
  return known([{ problem: { path, value: range, message, hint }, isNew: isEnabling || before === undefined }]);
}

function needsRange(values: unknown, family: Family): boolean {
  return valueAt(values, ["ipam", "mode"]) === "kubernetes" && valueAt(values, [family, "enabled"]) === true;
}

/**
 * Refuses a second pod range with another CNI, because Orrery doesn't know whether that CNI uses the nodes' pod CIDRs.
 */
async function otherPluginHazards(range: string, live: LiveFacts): Promise<Hazard[]> {
  const running = await live.podSubnets();
  if (!running.isKnown || running.value.length !== 1) return [];
  const message =
    "only nodes that register again get a part of this range, and the network plugin can fail on the others";
  const hint = `set allowNetworkPluginChange: true, and ${manual}`;
  return [{ problem: { path, value: range, message, hint }, isNew: true }];
}
