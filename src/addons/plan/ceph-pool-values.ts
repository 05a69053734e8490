/**
 * Pools and file systems in the values of Rook's cluster chart, with their storage classes. Pure functions.
 * Source: github.com/rook/rook, deploy/charts/rook-ceph-cluster/templates: cephblockpool.yaml, cephecblockpool.yaml,
 * cephfilesystem.yaml.
 */

import type { Volume } from "../../operations/observed/storage/claimed-volumes.ts";
import type { Values } from "../addon.ts";

export interface CephPool {
  name: string;
  /** Parameter by which a storage class and its volumes refer to it, and that parameter's value. */
  parameter: "pool" | "fsName";
  value: string;
  /** With the chart's defaults. Absent if the chart creates no class for it. */
  storageClass?: Values & { name: string };
}

const lists = {
  cephBlockPools: { parameter: "pool", suffix: "" },
  cephECBlockPools: { parameter: "pool", suffix: "-metadata" },
  cephFileSystems: { parameter: "fsName", suffix: "" },
} as const;

/** Keys of the values that {@link cephPoolsIn} reads. */
export const cephPoolKeys: readonly string[] = Object.keys(lists);

export function cephPoolsIn(values: unknown): CephPool[] {
  return Object.entries(lists).flatMap(([key, { parameter, suffix }]) => {
    const entries: unknown = Object(values)[key];
    return (Array.isArray(entries) ? entries : []).flatMap((entry): CephPool[] => {
      const { name, storageClass: given } = Object(entry);
      const pool = { name, parameter, value: `${name}${suffix}` };
      // An entry for erasure coding creates two pools.
      const data = suffix ? [{ ...pool, value: name }] : [];
      if (!given?.enabled) return [pool, ...data];
      const storageClass = {
        ...given,
        reclaimPolicy: given.reclaimPolicy || "Delete",
        allowVolumeExpansion: given.allowVolumeExpansion || true,
        volumeBindingMode: given.volumeBindingMode || "Immediate",
        ...(parameter === "fsName" && { pool: given.pool || "data0" }),
        parameters: { [parameter]: pool.value, ...given.parameters },
      };
      return [{ ...pool, storageClass }, ...data];
    });
  });
}

/** Returns the pools that Helm would delete. A pool whose class is renamed or disabled stays. */
export function removedPools(before: unknown, after: unknown): CephPool[] {
  const staying = cephPoolsIn(after);
  return cephPoolsIn(before).filter(
    ({ parameter, value }) => !staying.some((each) => each.parameter === parameter && each.value === value),
  );
}

/**
 * Returns whether a volume has data in a pool. A volume records its pools, and keeps them if its storage class is
 * renamed or gets another pool. Its `dataPool` counts too: Rook would delete that pool while it is in use, because Rook
 * only counts RBD images, which are in `pool`. See `IsPoolEmpty` in pkg/daemon/ceph/client/pool.go.
 */
export function isInPool(
  { driver, storageClass, attributes }: Pick<Volume, "driver" | "storageClass" | "attributes">,
  pool: CephPool,
): boolean {
  const { pool: blockPool, dataPool, fsName } = attributes ?? {};
  if (!blockPool && !fsName) return storageClass !== undefined && storageClass === pool.storageClass?.name;
  const used = pool.parameter === "pool" ? [blockPool, dataPool] : [fsName];
  // Only Rook's drivers count. Their names begin with its namespace, and a driver without such a prefix belongs to
  // another Ceph cluster.
  return /\.(rbd|cephfs|nfs)\.csi\.ceph\.com$/.test(driver) && used.includes(pool.value);
}
