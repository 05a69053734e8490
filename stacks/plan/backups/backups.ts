import type { AddonPlan } from "../../../catalogue/addon.ts";
import { withDataAlerts } from "../../../catalogue/addons/kube-prometheus-stack/data-alerts.ts";
import { withRestoreOrder } from "../../../catalogue/plan/restore-order.ts";
import type { ClusterConfig, Problem, SharedConfig } from "../../../config/index.ts";
import type { DataBackups } from "../../../operations/backup/data/record.ts";
import { planItems } from "./items.ts";

/** Plans the backups of a cluster's data, and adds their order and their alerts to its add-ons. */
export function planBackups(
  cluster: string,
  config: ClusterConfig,
  shared: SharedConfig,
  addons: AddonPlan[],
): { backups?: DataBackups; addons: AddonPlan[]; problems: Problem[] } {
  const { backups, problems } = planItems(config, shared, addons);
  if (!backups) return { addons, problems };
  return {
    backups,
    problems,
    addons: withDataAlerts(withRestoreOrder(addons, backups.items), cluster, backups, config.provided),
  };
}
