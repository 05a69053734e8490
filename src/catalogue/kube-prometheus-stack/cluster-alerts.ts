/** Completes the alerts of a cluster. Those for storage, renewals and syncs need no feature. */
import type { AddonPlan } from "../../addons/addon.ts";
import { type MoreAlerts, withStorageAlerts } from "./data-alerts.ts";
import { withSyncAlerts } from "./sync-alerts.ts";

export interface FeatureAlerts {
  /** Alerts in the same group as those for storage. @default none */
  data?: MoreAlerts | undefined;
  /** Adds further groups, and can read the one for storage. */
  withGroups(addons: AddonPlan[]): AddonPlan[];
}

/** @param external capabilities that other tools provide */
export function withAlerts(addons: AddonPlan[], external: readonly string[], more?: FeatureAlerts): AddonPlan[] {
  const alerted = withStorageAlerts(addons, external, more?.data);
  return withSyncAlerts(more?.withGroups(alerted) ?? alerted);
}
