import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";

/**
 * Returns the storages of proxmox-csi in the downstream clusters that get their token from the stack.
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
