/** Own add-ons that install the network plugin, and therefore cannot wait for the network. */
import type { ClusterAddon } from "../../config/addons.ts";
import type { ClusterConfig } from "../../config/index.ts";
import { ownNetworkPlugin } from "../../config/network-plugin.ts";
import type { Addon } from "../addon.ts";

export type OwnConfig = Pick<ClusterConfig, "addons" | "provided" | "delivery">;

/** Charts of network plugins. */
export const knownCharts = ["antrea", "cilium", "flannel", "kube-ovn", "tigera-operator"];

/**
 * Returns the own add-on that provides the network. If `provided` contains cni, a known chart needs no mark, unless the stack
 * file orders it after others.
 */
export function networkAddonOf(config: OwnConfig, own: ReadonlyMap<string, ClusterAddon>): string | undefined {
  const marked = ownNetworkPlugin(config);
  if (marked !== undefined || !config.provided.includes("cni")) return marked;
  return [...own].find(([name, { chart, localChart, after, manifests, delivery = config.delivery }]) => {
    const isKnown = chart !== undefined && knownCharts.includes(localChart?.name ?? chart.name ?? name);
    return isKnown && delivery === "direct" && !after && !manifests;
  })?.[0];
}

/** Returns the names of the network plugin and of the own add-ons that it waits for. */
export function beforeNetwork(plugin: string | undefined, own: ReadonlyMap<string, ClusterAddon>): Set<string> {
  const names = new Set(plugin === undefined ? [] : [plugin]);
  for (const name of names) for (const other of own.get(name)?.after ?? []) if (own.has(other)) names.add(other);
  return names;
}

/** Fields of the add-ons that are installed before pods have a network. */
export const earlyAddon: Partial<Addon> = {
  beforeNetwork: true,
  after: [],
  directOnly: "delivery engines cannot run without a network",
};

export const withoutFlannel: Addon["machine"] = () => [
  {
    nodes: "all",
    patch: { cluster: { network: { cni: { name: "none" } } } },
    reason: "an own add-on is the network plugin",
  },
];
