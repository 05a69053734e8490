/** The storages that the tokens of proxmox-csi reach. */

import { offersOf } from "../../addons/plan/offers.ts";
import type { ClusterPlan } from "./cluster-plan.ts";

/** Returns the storages of the cluster's own add-on proxmox-csi. */
export function volumeStorages({ config }: Pick<ClusterPlan, "config">): string[] {
  return offersOf(config)["proxmox-csi"]?.storageClasses.map(({ storage }) => storage) ?? [];
}

/**
 * Returns the storages of that add-on in the downstream clusters that get their token from the stack.
 * @param clusters @default all
 */
export function downstreamVolumeStorages(
  { downstream }: Pick<ClusterPlan, "downstream">,
  clusters: readonly string[] = Object.keys(downstream?.addons ?? {}),
): string[] {
  const storages = clusters
    .flatMap((cluster) => downstream?.addons[cluster] ?? [])
    .filter(({ name, secrets }) => name === "proxmox-csi" && secrets.length > 0)
    .flatMap(({ values }) => (values.storageClass ?? []) as { storage: string }[])
    .map(({ storage }) => storage);
  return [...new Set(storages)];
}
