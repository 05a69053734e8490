/** Collects the alerts for the backups of a cluster, so that some Prometheus evaluates each of them. */
import type { AddonPlan } from "../../../addons/addon.ts";
import { backupAddon } from "../../../addons/backup-store.ts";
import { mergeValues } from "../../../addons/merge.ts";
import { withContent } from "../../../addons/plan/addon-content.ts";
import type { FeatureAlerts } from "../../../catalogue/kube-prometheus-stack/cluster-alerts.ts";
import type { MoreAlerts } from "../../../catalogue/kube-prometheus-stack/data-alerts.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { type ExpectedBackup, withReportedAlerts } from "../addons/kube-prometheus-stack/reported-alerts.ts";
import { missingRule } from "../addons/talos-backup/snapshot-job.ts";
import { backupName } from "../operations/data/openbao/jobs.ts";
import type { DataBackups } from "../operations/data/record.ts";
import { downstreamJob } from "../operations/scheduled-job.ts";
import { bucketOf } from "./settings.ts";
import { maxAgeHours } from "./store-settings.ts";

/** The result of `planBackups` or `planDownstreamBackups`. */
interface Planned {
  addons: AddonPlan[];
  backups?: DataBackups | undefined;
  dataAlerts?: MoreAlerts | undefined;
}

export function alertsOf({ addons, backups, dataAlerts }: Planned, config: ClusterConfig): FeatureAlerts {
  const expected = [...expectedSnapshots({ addons, backups }, config), ...expectedData(backups)];
  return {
    data: dataAlerts,
    withGroups: (alerted) => withReportedAlerts(backups ? withSnapshotAlerts(alerted, config) : alerted, expected),
  };
}

/** Adds an alert for the snapshots of each downstream cluster. */
function withSnapshotAlerts(addons: AddonPlan[], config: ClusterConfig): AddonPlan[] {
  const bucket = bucketOf(config);
  const rules = bucket ? downstreamJobs(config).map((job) => missingRule(job, bucket)) : [];
  if (rules.length === 0) return addons;
  const name = "downstream-etcd";
  return withContent(addons, "kube-prometheus-stack", ({ values }) => ({
    values: mergeValues({ additionalPrometheusRulesMap: { [name]: { groups: [{ name, rules }] } } }, values),
  }));
}

/** Returns the jobs that take snapshots of the downstream clusters. */
function downstreamJobs({ downstream }: ClusterConfig): string[] {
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
