/** Handles custom add-ons that install the network plugin, and therefore cannot wait for the network. */
import type { ClusterAddon } from "../../config/addons.ts";
import type { ClusterConfig } from "../../config/index.ts";
import { ownNetworkPlugin } from "../../config/network-plugin.ts";
import type { Addon } from "../addon.ts";
import { isByPulumi } from "../delivery/delivery.ts";
import { detailsOf } from "./addon-selection.ts";

export type OwnConfig = Pick<ClusterConfig, "addons" | "provided" | "delivery" | "labels">;

/** Charts of network plugins. */
export const knownCharts = ["antrea", "cilium", "flannel", "kube-ovn", "tigera-operator"];

/**
 * Returns the custom add-on that installs the CNI plugin. If `provided` contains cni, a well-known chart is recognized
 * without `provides: [cni]`, unless the stack file orders it after other add-ons.
 */
export function networkAddonOf(config: OwnConfig, own: ReadonlyMap<string, ClusterAddon>): string | undefined {
  const marked = ownNetworkPlugin(config);
  if (marked !== undefined || !config.provided.includes("cni")) return marked;
  return [...own].find(([name, { chart, localChart, after, manifests, delivery = config.delivery }]) => {
    const isKnown = chart !== undefined && knownCharts.includes(localChart?.name ?? chart.name ?? name);
    return isKnown && isByPulumi(delivery) && !after && !manifests;
  })?.[0];
}

/**
 * Returns the fields that allow a custom add-on to be installed before the network, or before an add-on that only
 * Pulumi can apply.
 */
export function earlyFields(
  name: string,
  plugin: string | undefined,
  config: OwnConfig,
  catalogue: readonly Addon[],
): Partial<Addon> {
  const early = { beforeNetwork: true, afterIfPossible: [] };
  if (plugin !== undefined && withAwaited(plugin, config).has(name)) {
    return { ...early, directOnly: "delivery engines cannot run without a network" };
  }
  const waiting = catalogue.filter((addon) => withAwaited(addon.name, config).has(name));
  const direct = waiting.find(({ directOnly }) => directOnly);
  return {
    ...(waiting.some(({ beforeNetwork, byDefault }) => beforeNetwork && byDefault) && early),
    ...(direct && { directOnly: `${direct.name} waits for it, and is installed before delivery engines can run` }),
  };
}

/** Returns the name of an add-on, and of all that it waits for through `after` in the stack file. */
function withAwaited(first: string, config: OwnConfig): Set<string> {
  const names = new Set([first]);
  for (const name of names) for (const other of detailsOf(config, name).after ?? []) names.add(other);
  return names;
}

export const withoutFlannel: Addon["machine"] = () => [
  {
    nodes: "all",
    patch: { cluster: { network: { cni: { name: "none" } } } },
    reason: "an own add-on is the network plugin",
  },
];
