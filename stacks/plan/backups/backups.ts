import type { AddonPlan } from "../../../catalogue/addon.ts";
import { withDataAlerts } from "../../../catalogue/addons/kube-prometheus-stack/data-alerts.ts";
import { withBucketPolicies } from "../../../catalogue/plan/bucket-policy.ts";
import { withRestoreOrder } from "../../../catalogue/plan/restore-order.ts";
import { withRestoredClaims } from "../../../catalogue/plan/restored-claims.ts";
import type { ClusterConfig, Problem, SharedConfig } from "../../../config/index.ts";
import type { DataBackups } from "../../../operations/backup/data/record.ts";
import { planItems } from "./items.ts";
import { bucketOf } from "./settings.ts";

/** Plans the backups of a cluster's data, and adds their order, network policies and alerts to its add-ons. */
export function planBackups(
  cluster: string,
  config: ClusterConfig,
  shared: SharedConfig,
  addons: AddonPlan[],
): { backups?: DataBackups; addons: AddonPlan[]; problems: Problem[] } {
  const { backups, problems } = planItems(config, shared, addons);
  const bucket = backups && bucketOf(config);
  if (!backups || !bucket) return { addons: withDataAlerts(addons, cluster, undefined, config.provided), problems };
  const ordered = withRestoreOrder(withBucketPolicies(addons, backups.items, bucket.endpoint), backups.items);
  return {
    backups,
    problems,
    addons: withDataAlerts(withRestoredClaims(ordered, backups.items), cluster, backups, config.provided),
  };
}
