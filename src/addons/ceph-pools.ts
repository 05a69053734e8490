/**
 * Finds out whether Ceph's built-in pool `.mgr` may have a single replica. That pool keeps the size that it was created
 * with. Rook publishes no pool sizes, so this relies on Ceph's health warning `POOL_NO_REDUNDANCY`.
 */
import { needsRealCluster } from "../config/command-name.ts";
import { valueAt } from "../config/schema-tree.ts";
import type { AddonView, ClusterView, Finding } from "./addon.ts";

export async function managerPoolCheck({ list, kubectl }: ClusterView, { namespace }: AddonView): Promise<Finding[]> {
  const [cluster] = await list("cephclusters.ceph.rook.io", { namespace });
  const size = Number(valueAt(cluster, ["spec", "cephConfig", "global", "osd_pool_default_size"]) ?? 3);
  if (size === 1 || !valueAt(cluster, ["status", "ceph", "details", "POOL_NO_REDUNDANCY"])) return [];
  const pools = await list("cephblockpools.ceph.rook.io", { namespace });
  if (pools.some((pool) => valueAt(pool, ["spec", "replicated", "size"]) === 1)) return [];
  const ceph = (words: string): string => needsRealCluster(`${kubectl} rook-ceph ceph ${words}`);
  return [
    {
      kind: "replicas",
      subject: "Ceph's pools",
      reason: `a pool has a single copy, and new ones get ${size}`,
      next: () => `if \`${ceph("health detail")}\` lists .mgr, run \`${ceph(`osd pool set .mgr size ${size}`)}\``,
    },
  ];
}
