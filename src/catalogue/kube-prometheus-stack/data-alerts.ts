/**
 * Alerts for backups that fail and for storage that lacks copies. kube-state-metrics reads the status of the operators'
 * objects, so Prometheus needs no further targets, and an operator that is down does not hide a missing backup.
 *
 * Source: github.com/kubernetes/kube-state-metrics, v2.20.0: pkg/customresourcestate/registry_factory.go;
 * github.com/backube/volsync: api/v1alpha1; github.com/cloudnative-pg/cloudnative-pg: api/v1/cluster_types.go;
 * github.com/rook/rook: pkg/apis/ceph.rook.io/v1/types.go; github.com/longhorn/longhorn-manager:
 * k8s/pkg/apis/longhorn/v1beta2/volume.go.
 */

import type { AddonPlan, Values } from "../../addons/addon.ts";
import { mergeValues } from "../../addons/merge.ts";
import { withContent } from "../../addons/plan/addon-content.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { backupName } from "../../features/backups/operations/data/openbao/jobs.ts";
import { type DataBackups, itemId } from "../../features/backups/operations/data/record.ts";
import type { BackupItem } from "../../features/backups/operations/data/types.ts";
import { keyTypeWarnings } from "../../operations/observed/storage/ceph-report.ts";
import { listAt } from "../../talos/config/patches/stack-patches.ts";
import { withResource } from "./resource-metrics.ts";

export interface Source {
  groupVersionKind: { group: string; version: string; kind: string };
  /** Path of the label `name`. @default metadata.name */
  name?: string;
  /** Verbosity from which objects without the path of a metric are logged. @default always */
  errorLogV?: number;
  /** By their names after `orrery_`. */
  metrics: Record<string, Values>;
  rules: Values[];
}

const sameObject = "on (cluster, namespace, name)";

export const time = (path: string): Values => ({ type: "Gauge", gauge: { path: path.split("."), nilIsZero: true } });
export const state = (path: string, ...list: string[]): Values => ({
  type: "StateSet",
  stateSet: { labelName: "state", path: path.split("."), list },
});

export function rule(
  alert: string,
  expr: string,
  duration: string,
  severity: string,
  summary: string,
  labels: Values = {},
): Values {
  return { alert, expr, for: duration, labels: { severity, ...labels }, annotations: { summary } };
}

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

/**
 * Ceph clusters whose only warnings are about key types. Some versions of Rook cannot mute them, and another tool can
 * have installed Ceph. A cluster that reports no codes is not among them.
 */
function withOnlyKeyTypeWarnings(): string {
  const codes = (operator: string): string => `orrery_ceph_check_info{code${operator}"${keyTypeWarnings.join("|")}"}`;
  return `${codes("=~")} unless ${sameObject} ${codes("!~")}`;
}

const storageSources: readonly Source[] = [
  {
    groupVersionKind: { group: "ceph.rook.io", version: "v1", kind: "CephCluster" },
    metrics: {
      ceph_health: state("status.ceph.health", "HEALTH_WARN", "HEALTH_ERR"),
      ceph_check_info: { type: "Info", info: { path: ["status", "ceph", "details"], labelFromKey: "code" } },
    },
    rules: [
      rule(
        "CephDegraded",
        `orrery_ceph_health{state="HEALTH_WARN"} == 1 unless ${sameObject} (${withOnlyKeyTypeWarnings()})`,
        "30m",
        "warning",
        "Ceph reports a warning, and can lack copies. Check the status of the CephCluster.",
      ),
      rule(
        "CephFailed",
        'orrery_ceph_health{state="HEALTH_ERR"} == 1',
        "5m",
        "critical",
        "Ceph reports an error. Check the status of the CephCluster.",
      ),
    ],
  },
  {
    groupVersionKind: { group: "longhorn.io", version: "v1beta2", kind: "Volume" },
    metrics: { longhorn_robustness: state("status.robustness", "degraded", "faulted") },
    rules: [
      rule(
        "LonghornVolumeDegraded",
        'orrery_longhorn_robustness{state="degraded"} == 1',
        "30m",
        "warning",
        "A volume of Longhorn lacks replicas. Check its nodes and their free space.",
      ),
      rule(
        "LonghornVolumeFaulted",
        'orrery_longhorn_robustness{state="faulted"} == 1',
        "5m",
        "critical",
        "A volume of Longhorn has no healthy replica.",
      ),
    ],
  },
];

export const sourceRules: readonly Values[] = [...backupSources, ...storageSources].flatMap(({ rules }) => rules);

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

/** Adds the alerts to kube-prometheus-stack. @param external capabilities that other tools provide */
export function withDataAlerts(
  addons: AddonPlan[],
  cluster: string,
  backups: DataBackups | undefined,
  external: readonly string[],
): AddonPlan[] {
  const provided = [...external, ...addons.flatMap(({ provides }) => provides)];
  const used = sourcesFor(backups).filter(({ groupVersionKind: { group } }) => provided.includes(`crd:${group}`));
  if (!backups && used.length === 0) return addons;
  return withContent(addons, "kube-prometheus-stack", ({ values }) => ({
    values: withMetrics(withGroup(values, "data", dataRules(cluster, backups)), used),
  }));
}

/** Returns the rules of all sources, because other clusters can report their metrics to this one. */
export function dataRules(cluster: string, backups: DataBackups | undefined): Values[] {
  return [
    ...sourcesFor(backups).flatMap((each) => each.rules),
    ...(backups?.items.flatMap((item) => rulesOf(item, cluster, backups)) ?? []),
  ];
}

function sourcesFor(backups: DataBackups | undefined): Source[] {
  return [...(backups ? backupSources : []), ...storageSources];
}

/** Adds a group of rules. Rules of the stack file with the same name take precedence. */
export function withGroup(values: Values, name: string, rules: readonly Values[]): Values {
  const groups = [{ name, rules }];
  return mergeValues({ additionalPrometheusRulesMap: { [name]: { groups }, ...listedRules(values) } }, values);
}

/** Returns the stack file's list of rules as a map, because the chart ignores the list if the map is set. */
function listedRules(values: Values): Values {
  return Object.fromEntries(listAt(values, "additionalPrometheusRules").map((each) => [each.name, each]));
}

/** Keeps the entries of the stack file, which a merge would replace. */
export function withMetrics(values: Values, used: readonly Source[]): Values {
  if (used.length === 0) return values;
  const chart = "kube-state-metrics";
  const own = (path: string): unknown[] => [valueAt(values, [chart, ...path.split(".")]) ?? []].flat();
  const extraRules = used.map(({ groupVersionKind: { group, kind } }) => ({
    apiGroups: [group],
    resources: [`${kind.toLowerCase().replace(/y$/, "ie")}s`],
    verbs: ["list", "watch"],
  }));
  const resources = used.map(({ groupVersionKind, name = "metadata.name", errorLogV, metrics }) => ({
    groupVersionKind,
    ...(errorLogV && { errorLogV }),
    metricNamePrefix: "orrery",
    labelsFromPath: { namespace: ["metadata", "namespace"], name: name.split("."), object: ["metadata", "name"] },
    metrics: Object.entries(metrics).map(([metric, each]) => ({
      name: metric,
      help: metric.replaceAll("_", " "),
      each,
    })),
  }));
  return mergeValues(values, {
    [chart]: {
      rbac: { extraRules: [...own("rbac.extraRules"), ...extraRules] },
      customResourceState: {
        enabled: true,
        config: {
          spec: { resources: resources.reduce(withResource, own("customResourceState.config.spec.resources")) },
        },
      },
    },
  });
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
