import type { AddonPlan } from "../../../addons/addon.ts";
import type { MoreAlerts } from "../../../catalogue/kube-prometheus-stack/data-alerts.ts";
import type { ClusterConfig, Problem, SharedConfig } from "../../../config/index.ts";
import { backupAlerts } from "../addons/kube-prometheus-stack/backup-alerts.ts";
import type { DataBackups } from "../operations/data/record.ts";
import { usesPlugin, withBarmanWarning } from "./barman-plugin.ts";
import { withBucketPolicies } from "./bucket-policy.ts";
import { planItems } from "./items.ts";
import { withRestoreOrder } from "./restore-order.ts";
import { withRestoredClaims } from "./restored-claims.ts";
import { bucketOf } from "./settings.ts";

declare module "../../../program/plan/managed-cluster.ts" {
  interface ManagedCluster {
    /** With it, etcd and the keys have backups too. @default nothing has */
    backups?: DataBackups;
    /** True if it is off, so that it cannot be queried. @default false */
    isParked?: true;
  }
}

/** Plans the backups of a cluster's data with their alerts, and adds their order and network policies to its add-ons. */
export function planBackups(
  cluster: string,
  config: ClusterConfig,
  shared: SharedConfig,
  chosen: AddonPlan[],
): { backups?: DataBackups; addons: AddonPlan[]; problems: Problem[]; dataAlerts?: MoreAlerts } {
  const { backups, problems } = planItems(config, shared, chosen);
  if (backups && usesPlugin(config, chosen, backups)) backups.barmanPlugin = true;
  const addons = withBarmanWarning(chosen, backups, bucketOf(config));
  const bucket = backups && bucketOf(config);
  if (!backups || !bucket) return { addons, problems };
  const ordered = withRestoreOrder(withBucketPolicies(addons, backups.items, bucket.endpoint), backups.items);
  return {
    backups,
    problems,
    addons: withRestoredClaims(ordered, backups.items),
    dataAlerts: backupAlerts(cluster, backups),
  };
}
