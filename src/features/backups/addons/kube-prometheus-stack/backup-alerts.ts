/**
 * Alerts for backups that fail or are missing. kube-state-metrics reads the status of the operators' objects, so an
 * operator that is down does not hide a missing backup.
 *
 * Source: github.com/backube/volsync: api/v1alpha1; github.com/cloudnative-pg/cloudnative-pg: api/v1/cluster_types.go.
 */

import type { Values } from "../../../../addons/addon.ts";
import {
  dataRules,
  type MoreAlerts,
  rule,
  type Source,
  state,
  time,
} from "../../../../catalogue/kube-prometheus-stack/data-alerts.ts";
import { backupName } from "../../operations/data/openbao/jobs.ts";
import { type DataBackups, itemId } from "../../operations/data/record.ts";
import type { BackupItem } from "../../operations/data/types.ts";

const backupSources: readonly Source[] = [
  {
    groupVersionKind: { group: "volsync.backube", version: "v1alpha1", kind: "ReplicationSource" },
    name: "spec.sourcePVC",
    metrics: {
      volume_backup_time: time("status.lastSyncTime"),
      volume_created: time("metadata.creationTimestamp"),
      volume_backup_result: state("status.latestMoverStatus.result", "Failed"),
    },
    rules: [
      rule(
        "VolumeBackupFailed",
        "orrery_volume_backup_result == 1",
        "15m",
        "warning",
        "The last backup of a volume has failed. Check the status of its ReplicationSource.",
      ),
    ],
  },
  {
    groupVersionKind: { group: "postgresql.cnpg.io", version: "v1", kind: "Cluster" },
    metrics: {
      database_backup_time: time("status.lastSuccessfulBackup"),
      database_created: time("metadata.creationTimestamp"),
      database_backup_failure_time: time("status.lastFailedBackup"),
      database_backup_result: state("status.conditions.[type=LastBackupSucceeded].reason", "LastBackupFailed"),
      database_archiving: state("status.conditions.[type=ContinuousArchiving].status", "False"),
    },
    rules: [
      // A backup that waits for the WAL archive does not count as failed (pkg/management/postgres/backup.go).
      rule(
        "DatabaseBackupFailed",
        "orrery_database_backup_result == 1",
        "15m",
        "warning",
        "The last backup of a database has failed. Check the Backups in its namespace.",
      ),
      rule(
        "DatabaseArchivingFailed",
        "orrery_database_archiving == 1",
        "15m",
        "critical",
        "A database cannot archive its WAL, which fills its volume. Check the bucket.",
      ),
    ],
  },
  // Backups by a plugin do not appear in the status of the database. One that has failed has no such time.
  {
    groupVersionKind: { group: "postgresql.cnpg.io", version: "v1", kind: "Backup" },
    name: "spec.cluster.name",
    metrics: { database_base_backup_time: time("status.stoppedAt") },
    rules: [],
  },
];

export const sourceRules: readonly Values[] = dataRules({ sources: backupSources, rules: [] });

export const jobTimes = ["kube_cronjob_status_last_successful_time", "kube_cronjob_created"];

/** Metrics with the time of an item's last backup. The creation time stands in for a backup that has not been due yet. */
export const backupTimes = {
  volume: ["orrery_volume_backup_time", "orrery_volume_created"],
  database: ["orrery_database_backup_time", "orrery_database_created", "orrery_database_base_backup_time"],
  openbao: jobTimes,
};

/** Returns the expression for CronJobs whose last run has not succeeded. */
export function failedJob(selector: string): string {
  return `kube_cronjob_status_last_schedule_time${selector} > (${jobTimes.map((metric) => metric + selector).join(" or ")})`;
}

export function backupAlerts(cluster: string, backups: DataBackups): MoreAlerts {
  return { sources: backupSources, rules: backups.items.flatMap((item) => rulesOf(item, cluster, backups)) };
}

/** Also fires for an item without a schedule. */
function rulesOf(item: BackupItem, cluster: string, { maxAgeHours }: DataBackups): Values[] {
  const { kind, namespace, name } = item;
  if (kind === "secret") return [];
  const isJob = kind === "openbao";
  const selector = `{cluster="${cluster}", namespace="${namespace}", ${isJob ? `cronjob="${backupName(item)}"` : `name="${name}"`}}`;
  const recent = backupTimes[kind]
    .map((metric) => `time() - ${metric}${selector} < ${maxAgeHours * 3600}`)
    .join(" or ");
  const summary = `The ${itemId(item)} has no backup from the last ${maxAgeHours} hours. Run orrery backup to see why.`;
  const missing = rule("DataBackupMissing", `absent(${recent})`, "1h", "critical", summary, {
    cluster,
    namespace,
    name,
    kind,
  });
  if (!isJob) return [missing];
  return [
    missing,
    rule(
      "OpenBaoBackupFailed",
      failedJob(selector),
      "1h",
      "warning",
      `The last backup of OpenBAO has failed. Check the jobs in ${namespace}.`,
    ),
  ];
}
