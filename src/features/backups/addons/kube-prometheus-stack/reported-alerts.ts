/**
 * Alerts for clusters that report their metrics. Their Prometheus is an agent, which evaluates no rules. Such a cluster
 * therefore sends a series for each backup that it expects, and the receiver has rules that fit any cluster. Neither needs
 * the other's stack file.
 *
 * Source: github.com/kubernetes/kube-state-metrics, v2.20.0: pkg/customresourcestate/registry_factory.go (a gauge over a
 * list has a series for each entry, whose labels take precedence).
 */

import type { AddonPlan, Values } from "../../../../addons/addon.ts";
import { backupAddon } from "../../../../addons/backup-store.ts";
import { mergeValues } from "../../../../addons/merge.ts";
import { withContent } from "../../../../addons/plan/addon-content.ts";
import { rule, type Source, withGroup, withMetrics } from "../../../../catalogue/kube-prometheus-stack/data-alerts.ts";
import { missingClusterAlert } from "../../../../catalogue/kube-prometheus-stack/metrics-receiver.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import { listAt } from "../../../../talos/config/patches/stack-patches.ts";
import { backupTimes, failedJob, jobTimes, sourceRules } from "./backup-alerts.ts";

export interface ExpectedBackup {
  /** Etcd and OpenBAO also have a `cronjob`, and etcd has no `name`. */
  labels: { kind: string; namespace: string; name?: string; cronjob?: string };
  maxAgeHours: number;
}

const addon = "kube-prometheus-stack";
const rulesKey = "additionalPrometheusRulesMap";
const group = "expected-backups";
const metric = "backup_max_age_seconds";
const maxAge = `orrery_${metric}`;

/** kube-state-metrics reads the constant of each recording rule, because the agent would not record it. */
const expectations: Source = {
  groupVersionKind: { group: "monitoring.coreos.com", version: "v1", kind: "PrometheusRule" },
  // The other PrometheusRules lack the group.
  errorLogV: 5,
  metrics: {
    [metric]: {
      type: "Gauge",
      gauge: {
        path: ["spec", "groups", `[name=${group}]`, "rules"],
        valueFrom: ["expr"],
        labelsFromPath: { "*": ["labels"] },
      },
    },
  },
  rules: [],
};

/** Changes a cluster that sends or receives metrics, and no other. Must follow `withStorageAlerts`. */
export function withReportedAlerts(addons: readonly AddonPlan[], expected: readonly ExpectedBackup[]): AddonPlan[] {
  const planned = addons.find(({ name }) => name === addon)?.values;
  const isReceiver = Object.keys(missingClusterAlert).every((name) => valueAt(planned, [rulesKey, name]));
  if (isReceiver) return withContent(addons, addon, ({ values }) => ({ values: ofReceiver(values) }));
  if (!valueAt(planned, ["prometheus", "agentMode"]) || expected.length === 0) return [...addons];
  const rules = expected.map(({ labels, maxAgeHours }) => ({ record: maxAge, expr: `${maxAgeHours * 3600}`, labels }));
  return withContent(addons, addon, ({ values }) => ({
    values: withMetrics(withGroup(values, group, rules), [expectations]),
  }));
}

function ofReceiver(values: Values): Values {
  const groupsIn = (name: string) => listAt<Values>(valueAt(values, [rulesKey, name]), "groups");
  const own = groupsIn("data").flatMap((each) => listAt(each, "rules").map(({ alert }) => alert));
  const missing = sourceRules.filter(({ alert }) => !own.includes(alert));
  const ofSnapshots = [backupAddon, "downstream-etcd"].filter((name) => groupsIn(name).length > 0);
  const narrowed = ofSnapshots.reduce((all, name) => {
    const groups = groupsIn(name).map((each) => ({ ...each, rules: listAt(each, "rules").map(withoutReporters) }));
    return mergeValues(all, { [rulesKey]: { [name]: { groups } } });
  }, values);
  return withGroup(narrowed, "reported-data", [...missing, ...reportedRules()]);
}

/** The rules for the receiver's snapshots match all clusters, but the others can have another schedule. */
function withoutReporters(own: Values): Values {
  if (own.alert !== "EtcdBackupMissing") return own;
  return { ...own, expr: `${own.expr} unless on (cluster) ${maxAge}{kind="etcd"}` };
}

/** The summaries name no item, because Sveltos would evaluate a template. */
function reportedRules(): Values[] {
  const [byName, byJob] = ["cluster, namespace, name", "cluster, namespace, cronjob"];
  const expected = (kind: string, labels: string) => `max by (${labels}) (${maxAge}{kind="${kind}"})`;
  const age = (metrics: string[], labels: string) => `time() - max by (${labels}) ({__name__=~"${metrics.join("|")}"})`;
  const dataMissing = (kind: keyof typeof backupTimes, labels: string): Values =>
    rule(
      "DataBackupMissing",
      `max by (${byName}) (${maxAge}{kind="${kind}"} unless on (${labels}) (${age(backupTimes[kind], labels)} < ${expected(kind, labels)}))`,
      "1h",
      "critical",
      "A volume, a database or OpenBAO has missed two backups. Run orrery backup for its cluster to see why.",
      { kind },
    );
  return [
    {
      alert: "EtcdBackupMissing",
      expr: `${age(jobTimes, byJob)} > ${expected("etcd", byJob)}`,
      labels: { severity: "critical" },
      annotations: { summary: `Two backups of etcd in a row have not succeeded. Check the jobs in ${backupAddon}.` },
    },
    dataMissing("volume", byName),
    dataMissing("database", byName),
    dataMissing("openbao", byJob),
    rule(
      "OpenBaoBackupFailed",
      `${failedJob("")} and on (${byJob}) ${maxAge}{kind="openbao"}`,
      "1h",
      "warning",
      "The last backup of OpenBAO has failed. Check the jobs in its namespace.",
    ),
  ];
}
