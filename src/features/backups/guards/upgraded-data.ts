/** Selects the data that an upgrade of a server can make unreadable for its earlier version. Pure functions. */

import type { Objects } from "../../../program/charts/delivered-addons.ts";
import { imageSteps } from "../../../program/charts/image-steps.ts";
import type { ChartId, ChartsPlan } from "../../../program/charts/planned-charts.ts";
import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import { backupsIn } from "../operations/data/record.ts";
import type { BackupItem } from "../operations/data/types.ts";

/**
 * Returns the upgraded add-ons that have backups. A listed PVC in an add-on's namespace counts as its data.
 * @param outputs of the last successful `up`
 */
export function upgradedData(
  plan: ChartsPlan,
  before: Objects,
  outputs: Readonly<Record<string, unknown>>,
): (ChartId & { to: string; items: BackupItem[] })[] {
  return imageSteps(plan, before).flatMap(({ addon, cluster, to, isUpgrade }) => {
    const addons = cluster ? plan.managed?.find(({ name }) => name === cluster)?.addons : plan.addons;
    const namespace = addons?.find(({ name }) => name === addon)?.namespace.name;
    const items = (backupsIn(outputs, cluster)?.items ?? []).filter(
      (item) => item.addon === addon || (item.kind === "volume" && item.namespace === namespace),
    );
    return isUpgrade && items.length > 0 ? { addon, cluster, to, items } : [];
  });
}

/** Like {@link upgradedData}, with the backups of the stack file, for a checkout without a state. */
export function plannedUpgradedData(plan: ClusterPlan, before: Objects): ReturnType<typeof upgradedData> {
  const backups = Object.fromEntries((plan.managed ?? []).map((each) => [each.name, each.backups]));
  return upgradedData(plan, before, { backups: plan.backups, downstream: { backups } });
}

export function dataName({ cluster, addon }: ChartId): string {
  return cluster ? `${cluster}/${addon}` : addon;
}

/** Returns the key in `acceptRisks` that allows the upgrade to this minor version without a new backup, and no later one. */
export function upgradeRisk(data: ChartId & { to: string }): string {
  return ["upgrade-without-backup", dataName(data), ...(data.to.match(/\d+/g) ?? []).slice(0, 2)].join("-");
}
