import type { AddonPlan } from "../../../addons/addon.ts";
import type { BackupSettings } from "../../../addons/backup-store.ts";
import { mergeValues } from "../../../addons/merge.ts";
import { withContent } from "../../../addons/plan/addon-content.ts";
import type { ClusterConfig, Problem, SharedConfig } from "../../../config/index.ts";
import { withDataAlerts } from "../addons/kube-prometheus-stack/backup-alerts.ts";
import { missingRule } from "../addons/talos-backup/snapshot-job.ts";
import type { DataBackups } from "../operations/data/record.ts";
import { downstreamJobs } from "./alerts.ts";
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

/** Plans the backups of a cluster's data, and adds their order, network policies and alerts to its add-ons. */
export function planBackups(
  cluster: string,
  config: ClusterConfig,
  shared: SharedConfig,
  chosen: AddonPlan[],
): { backups?: DataBackups; addons: AddonPlan[]; problems: Problem[] } {
  const { backups, problems } = planItems(config, shared, chosen);
  if (backups && usesPlugin(config, chosen, backups)) backups.barmanPlugin = true;
  const addons = withBarmanWarning(chosen, backups, bucketOf(config));
  const bucket = backups && bucketOf(config);
  if (!backups || !bucket) return { addons: withDataAlerts(addons, cluster, undefined, config.provided), problems };
  const ordered = withRestoreOrder(withBucketPolicies(addons, backups.items, bucket.endpoint), backups.items);
  const alerted = withDataAlerts(withRestoredClaims(ordered, backups.items), cluster, backups, config.provided);
  return {
    backups,
    problems,
    addons: withSnapshotAlerts(alerted, config, bucket),
  };
}

/** Adds an alert for the snapshots of each downstream cluster. */
function withSnapshotAlerts(addons: AddonPlan[], config: ClusterConfig, bucket: BackupSettings): AddonPlan[] {
  const rules = downstreamJobs(config).map((job) => missingRule(job, bucket));
  if (rules.length === 0) return addons;
  const name = "downstream-etcd";
  return withContent(addons, "kube-prometheus-stack", ({ values }) => ({
    values: mergeValues({ additionalPrometheusRulesMap: { [name]: { groups: [{ name, rules }] } } }, values),
  }));
}
