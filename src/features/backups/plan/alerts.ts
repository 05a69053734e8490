/** Completes the alerts of a cluster for backups, storage, renewals and syncs, so that some Prometheus evaluates each of them. */
import type { AddonPlan } from "../../../addons/addon.ts";
import { backupAddon, maxAgeHours } from "../../../addons/backup-store.ts";
import { withSyncAlerts } from "../../../catalogue/kube-prometheus-stack/sync-alerts.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { withDataAlerts } from "../addons/kube-prometheus-stack/backup-alerts.ts";
import { type ExpectedBackup, withReportedAlerts } from "../addons/kube-prometheus-stack/reported-alerts.ts";
import { backupName } from "../operations/data/openbao/jobs.ts";
import type { DataBackups } from "../operations/data/record.ts";
import { downstreamJob } from "../operations/scheduled-job.ts";
import { bucketOf } from "./settings.ts";

/** The result of `planBackups` or `planDownstreamBackups`. */
interface Planned {
  addons: AddonPlan[];
  backups?: DataBackups | undefined;
}

export function withAllAlerts({ addons, backups }: Planned, config: ClusterConfig): AddonPlan[] {
  const expected = [...expectedSnapshots({ addons, backups }, config), ...expectedData(backups)];
  return withSyncAlerts(withReportedAlerts(addons, expected));
}

/**
 * Completes the alerts of a downstream cluster. That includes those for storage, which a cluster with its own setting
 * `backup` already has.
 */
export function withAllDownstreamAlerts(
  { addons, backups }: Planned,
  config: ClusterConfig,
  facts: { name: string },
): AddonPlan[] {
  const alerted = config.backup ? addons : withDataAlerts(addons, facts.name, undefined, config.provided);
  return withAllAlerts({ addons: alerted, backups }, config);
}

/** Returns the jobs that take snapshots of the downstream clusters. */
export function downstreamJobs({ downstream }: ClusterConfig): string[] {
  return Object.entries(downstream?.clusters ?? {}).flatMap(([name, { backup }]) =>
    backup === false ? [] : downstreamJob(name),
  );
}

function expectedSnapshots({ addons, backups }: Planned, config: ClusterConfig): ExpectedBackup[] {
  const bucket = addons.some(({ name }) => name === backupAddon) && bucketOf(config);
  if (!bucket) return [];
  return [backupAddon, ...(backups ? downstreamJobs(config) : [])].map((cronjob) => ({
    labels: { kind: "etcd", namespace: backupAddon, cronjob },
    maxAgeHours: maxAgeHours(bucket),
  }));
}

/** Secrets have no schedule. */
function expectedData(backups: DataBackups | undefined): ExpectedBackup[] {
  if (!backups) return [];
  return backups.items.flatMap((item) => {
    const { kind, namespace, name } = item;
    const labels = { kind, namespace, name, ...(kind === "openbao" && { cronjob: backupName(item) }) };
    return kind === "secret" ? [] : { labels, maxAgeHours: backups.maxAgeHours };
  });
}
