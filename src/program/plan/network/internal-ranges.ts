/** Finds the pod and Service ranges that nothing outside their cluster has a route to. Pure functions. */

import { selectAddons } from "../../../addons/plan/addon-selection.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { type ClusterConfig, type SharedConfig, stackFileName } from "../../../config/index.ts";
import { hasOtherCni } from "../../../config/network-plugin.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { describeSetting } from "../../../model/answers.ts";
import { plannedOnce } from "../site.ts";

type RangeKey = "podSubnets" | "serviceSubnets";

/** The Helm value for the user's own BGP advertisements. They can include cluster IPs, so it routes Services too. */
const ownBgp = "bgpControlPlane.enabled";

/** Returns the keys of a cluster's internal ranges. Two clusters' ranges may overlap if both are internal. */
export function internalRanges(stack: string, config: ClusterConfig, shared: SharedConfig): RangeKey[] {
  // Treat both ranges as internal with another network plugin, because Orrery doesn't know what it announces.
  if (hasOtherCni(config)) return ["podSubnets", "serviceSubnets"];
  const edits = routingEdits(stack, config, shared);
  if (edits.some(({ routesServices }) => routesServices)) return [];
  // Pods are only internal in mode `external`. In the others, the hosts or the router have routes and rules for them.
  return config.network.mode === "external" && edits.length === 0
    ? ["podSubnets", "serviceSubnets"]
    : ["serviceSubnets"];
}

/** Returns the edits that make a cluster's pod range internal. A running cluster can't change the range itself. */
export function unroutingHint(stack: string, config: ClusterConfig, shared: SharedConfig): string | undefined {
  const edits = routingEdits(stack, config, shared).map(({ edit }) => edit);
  if (config.network.mode !== "external" || edits.length === 0) return undefined;
  return `${edits.join(" and ")} in ${stackFileName(stack)}`;
}

/** Returns the edit that undoes each setting of Cilium with which other networks see the addresses of pods. */
const routingEdits = plannedOnce((_, config): { edit: string; routesServices?: boolean }[] => {
  const entries = catalogue().filter(({ name }) => name === "cilium");
  const { settings, values } = selectAddons(config, entries).selected[0] ?? {};
  const chartValue = (path: string) => valueAt(values, path.split("."));
  const announces = valueAt(settings, ["router"]) !== undefined && valueAt(settings, ["announcePods"]) !== false;
  const paths = [
    // Without masquerading, replies need a route to the pods.
    ...["enableIPv4Masquerade", "enableIPv6Masquerade"].filter((path) => chartValue(path) === false),
    ...["ipv4NativeRoutingCIDR", "ipv6NativeRoutingCIDR"].filter((path) => chartValue(path) !== undefined),
    ...["ipMasqAgent.enabled", "clustermesh.useAPIServer", "clustermesh.config.enabled", ownBgp].filter(chartValue),
  ];
  return [
    ...(announces ? [{ edit: `set ${describeSetting("addons.cilium.settings.announcePods", false)}` }] : []),
    ...paths.map((path) => ({ edit: `remove addons.cilium.values.${path}`, routesServices: path === ownBgp })),
  ];
});
