/**
 * Alerts for degraded Ceph and Longhorn storage. kube-state-metrics reads the status of the operators' objects, so
 * Prometheus needs no further targets.
 *
 * Source: github.com/kubernetes/kube-state-metrics, v2.20.0: pkg/customresourcestate/registry_factory.go;
 * github.com/rook/rook: pkg/apis/ceph.rook.io/v1/types.go; github.com/longhorn/longhorn-manager:
 * k8s/pkg/apis/longhorn/v1beta2/volume.go.
 */

import type { AddonPlan, Values } from "../../addons/addon.ts";
import { mergeValues } from "../../addons/merge.ts";
import { withContent } from "../../addons/plan/addon-content.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { keyTypeWarnings } from "../../operations/observed/storage/ceph-report.ts";
import { listAt } from "../../talos/config/patches/stack-patches.ts";
import { withResource } from "./resource-metrics.ts";

/** A kind of custom resource, the metrics that kube-state-metrics exports from it, and the alerts on them. */
export interface Source {
  groupVersionKind: { group: string; version: string; kind: string };
  /** Field of the object that becomes the metrics' label `name`. @default metadata.name */
  name?: string;
  /** Log level at which kube-state-metrics reports an object that lacks a metric's field. @default always */
  errorLogV?: number;
  /** Metrics by name, without the prefix `orrery_`. */
  metrics: Record<string, Values>;
  rules: Values[];
}

export interface MoreAlerts {
  sources: readonly Source[];
  rules: readonly Values[];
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

/**
 * Returns a PromQL expression for the Ceph clusters whose only warnings are about CephX key types, so that the alert
 * can exclude them. These warnings aren't always muted: some Rook versions can't, and another tool might have installed
 * Ceph. A cluster that reports no warning codes does not match.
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

/**
 * Adds the alerts to kube-prometheus-stack.
 * @param external capabilities that other tools provide
 * @param more further sources, which precede those for storage, and further rules, which follow all others
 */
export function withStorageAlerts(addons: AddonPlan[], external: readonly string[], more?: MoreAlerts): AddonPlan[] {
  const provided = [...external, ...addons.flatMap(({ provides }) => provides)];
  const used = sourcesWith(more).filter(({ groupVersionKind: { group } }) => provided.includes(`crd:${group}`));
  if (!more && used.length === 0) return addons;
  return withContent(addons, "kube-prometheus-stack", ({ values }) => ({
    values: withMetrics(withGroup(values, "data", dataRules(more)), used),
  }));
}

/** Returns all rules, even for storage that this cluster lacks, because other clusters can send it their metrics. */
export function dataRules(more?: MoreAlerts): Values[] {
  return [...sourcesWith(more).flatMap((each) => each.rules), ...(more?.rules ?? [])];
}

function sourcesWith(more: MoreAlerts | undefined): Source[] {
  return [...(more?.sources ?? []), ...storageSources];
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

/**
 * Configures kube-state-metrics to export the metrics of these sources. It appends to the stack file's lists, which a
 * merge would replace.
 */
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
