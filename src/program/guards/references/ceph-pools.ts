/**
 * Finds the Ceph pools that a change removes from charts that Pulumi does not install itself, so that no Pulumi hook
 * can refuse the removal. Pure functions.
 */
import { type CephPool, isInPool, removedPools } from "../../../addons/plan/ceph-pool-values.ts";
import { entryOf } from "../../../addons/versions/upgrade-rules.ts";
import type { VolumeObject } from "../../../operations/clients/objects.ts";
import type { Rule } from "../../../operations/references/rule.ts";
import type { PlatformChange } from "./deliveries.ts";
import type { Withdrawal } from "./withdrawals.ts";

export function withdrawnPools({ before, after }: PlatformChange): Withdrawal[] {
  return before.flatMap(({ name: addon, values, hasNoHooks }) => {
    const next = after.find(({ name }) => name === addon);
    if (!hasNoHooks || !next || !entryOf(addon)?.poolPerClass) return [];
    return removedPools(values, next.values).map((pool): Withdrawal => {
      const object = { apiVersion: "v1", kind: "CephPool", metadata: { name: pool.name } };
      return { addon, object, rule: ruleFor(pool), isDeclared: true, isRemoved: true };
    });
  });
}

function ruleFor(pool: CephPool): Rule {
  return {
    loses: "data",
    remedy: "move the data to another pool",
    typesFor: () => ["persistentvolumes"],
    narrows: () => false,
    lossOf(volume) {
      const { csi, storageClassName: storageClass, claimRef: claim } = (volume as VolumeObject).spec;
      const isLost = isInPool({ driver: csi?.driver ?? "", storageClass, attributes: csi?.volumeAttributes }, pool);
      return isLost ? { detail: claim && `PVC ${claim.namespace}/${claim.name}` } : undefined;
    },
  };
}
