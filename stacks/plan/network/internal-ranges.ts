/** Finds the pod and Service ranges that nothing outside their cluster has a route to. Pure functions. */
import { catalogue } from "../../../catalogue/addons/index.ts";
import { selectAddons } from "../../../catalogue/plan/addon-selection.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { hasOtherCni } from "../../../config/network-plugin.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { plannedOnce } from "../site.ts";

type RangeKey = "podSubnets" | "serviceSubnets";

/** Returns the keys of the ranges that other clusters can use too, if those don't route theirs either. */
export const internalRanges = plannedOnce((_, config): RangeKey[] => {
  // Orrery doesn't know what another network plugin announces.
  if (hasOtherCni(config)) return ["podSubnets", "serviceSubnets"];
  const entries = catalogue().filter(({ name }) => name === "cilium");
  const { settings, values } = selectAddons(config, entries).selected[0] ?? {};
  // The user's own BGP advertisements can include cluster IPs.
  if (valueAt(values, ["bgpControlPlane", "enabled"]) === true) return [];
  return routesPods(config, settings, values) ? ["serviceSubnets"] : ["podSubnets", "serviceSubnets"];
});

function routesPods({ network }: ClusterConfig, settings: unknown, values: unknown): boolean {
  const chartValue = (path: string) => valueAt(values, path.split("."));
  return (
    // The hosts or the router have routes and firewall rules for the pods.
    network.mode !== "external" ||
    (valueAt(settings, ["router"]) !== undefined && valueAt(settings, ["announcePods"]) !== false) ||
    // Without masquerading, replies need a route to the pods.
    ["enableIPv4Masquerade", "enableIPv6Masquerade"].some((key) => chartValue(key) === false) ||
    ["ipv4NativeRoutingCIDR", "ipv6NativeRoutingCIDR"].some((key) => chartValue(key) !== undefined) ||
    ["ipMasqAgent.enabled", "clustermesh.useAPIServer", "clustermesh.config.enabled"].some(chartValue)
  );
}
