/** Selects the data that an upgrade of a server can make unreadable for its earlier version. Pure functions. */
import { backupsIn } from "../../../operations/backup/data/record.ts";
import type { BackupItem } from "../../../operations/backup/data/types.ts";
import type { Objects } from "../../charts/delivered-addons.ts";
import { imageSteps } from "../../charts/image-steps.ts";
import type { ChartId, ChartsPlan } from "../../charts/planned-charts.ts";

/**
 * Returns the upgraded add-ons that have backups. A listed PVC in an add-on's namespace counts as its data.
 * @param outputs of the last successful `up`
 */
export function upgradedData(
  plan: ChartsPlan,
  before: Objects,
  outputs: Readonly<Record<string, unknown>>,
): (ChartId & { items: BackupItem[] })[] {
  return imageSteps(plan, before).flatMap(({ addon, cluster, isUpgrade }) => {
    const addons = cluster ? plan.downstream?.addons[cluster] : plan.addons;
    const namespace = addons?.find(({ name }) => name === addon)?.namespace.name;
    const items = (backupsIn(outputs, cluster)?.items ?? []).filter(
      (item) => item.addon === addon || (item.kind === "volume" && item.namespace === namespace),
    );
    return isUpgrade && items.length > 0 ? { addon, cluster, items } : [];
  });
}
