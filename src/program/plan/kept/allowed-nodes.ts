/**
 * Keeps the rule with which a deployed default-deny policy allows traffic from other nodes, including the external
 * requests that those nodes forward. Removing the rule can cut off traffic, so the user must choose in the stack file.
 */
import type { AddonPlan } from "../../../addons/addon.ts";
import { withContent } from "../../../addons/plan/addon-content.ts";
import { allowedNodes, withNodesOf } from "../../../catalogue/network-policies.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Delivered } from "../../read/delivered.ts";
import { deployedObjects } from "./deployed-objects.ts";
import type { DownstreamPlace } from "./warnings.ts";

const addon = "network-policies";

/**
 * Keeps allowing those nodes, and asks the user to choose, until the stack file sets the rule's setting, such as
 * `allowAllNodes`.
 */
export function withAllowedNodes(
  addons: AddonPlan[],
  config: Pick<ClusterConfig, "addons">,
  delivered: Delivered,
  { cluster, downstream }: { cluster: string; downstream?: DownstreamPlace },
): AddonPlan[] {
  const planned = addons.find(({ name }) => name === addon)?.objects;
  if (!planned || allowedNodes(planned) !== "own") return addons;
  const deployed = deployedObjects(delivered(), addon, cluster, downstream);
  const key = allowedNodes(deployed);
  if (!key || key === "own" || valueAt(config.addons, [addon, "settings", key]) !== undefined) return addons;
  const path = `${downstream?.pathOfAddon(addon) ?? `addons.${addon}`}.settings.${key}`;
  const forwarder = key === "allowAllNodes" ? "another node" : "a control plane node";
  const decision = {
    risk: `default deny lets outside requests for a LoadBalancer or NodePort Service through if ${forwarder} forwards them`,
    fix: { set: { [path]: false }, note: "those Services and your own webhooks then need network policies" },
    accept: { set: { [path]: true } },
  };
  return withContent(addons, addon, ({ objects }) => ({ objects: withNodesOf(deployed, objects) })).map((each) =>
    each.name === addon ? { ...each, decisions: [...(each.decisions ?? []), decision] } : each,
  );
}
