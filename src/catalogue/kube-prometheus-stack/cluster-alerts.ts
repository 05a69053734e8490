/**
 * Adds a cluster's alert rules to kube-prometheus-stack. The rules for storage, renewals and syncs are built in, and a
 * feature can add more.
 */
import type { AddonPlan } from "../../addons/addon.ts";
import { type MoreAlerts, withStorageAlerts } from "./data-alerts.ts";
import { withSyncAlerts } from "./sync-alerts.ts";

export interface FeatureAlerts {
  /** Alerts in the same group as those for storage. @default none */
  data?: MoreAlerts | undefined;
  /** Adds the feature's own rule groups. It runs after the storage group is added, so it can read that group. */
  withGroups(addons: AddonPlan[]): AddonPlan[];
}

/** @param external the stack file's `provided`: what other tools have installed, such as `crd:ceph.rook.io` */
export function withAlerts(addons: AddonPlan[], external: readonly string[], more?: FeatureAlerts): AddonPlan[] {
  const alerted = withStorageAlerts(addons, external, more?.data);
  return withSyncAlerts(more?.withGroups(alerted) ?? alerted);
}
