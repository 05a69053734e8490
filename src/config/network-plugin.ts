import type { ClusterConfig } from "./cluster.ts";

/** Returns the name of the user's own add-on that the stack file marks as the network plugin. */
export function ownNetworkPlugin({ addons }: Pick<ClusterConfig, "addons">): string | undefined {
  return Object.entries(addons).find(([, addon]) => typeof addon === "object" && addon.provides?.includes("cni"))?.[0];
}

/** Returns whether the network plugin is that of Talos, of another tool or of a custom add-on, instead of Orrery's Cilium. */
export function hasOtherCni(config: Pick<ClusterConfig, "addons" | "provided">): boolean {
  return config.provided.includes("cni") || ownNetworkPlugin(config) !== undefined;
}
