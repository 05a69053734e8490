/** The clusters of the examples with Prometheus, and where the rules for each of them are evaluated. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { AddonPlan, Values } from "../../src/addons/addon.ts";
import { mergeValues } from "../../src/addons/merge.ts";
import type { Defaults } from "../../src/config/defaults.ts";
import { readStackFiles, type StackFiles } from "../../src/config/index.ts";
import { valueAt } from "../../src/config/schema-tree.ts";
import type { BackupItem } from "../../src/features/backups/operations/data/types.ts";
import { planCluster } from "../../src/program/plan/plan.ts";
import { projectFolder } from "../../src/setup/places.js";
import { listAt } from "../../src/talos/config/patches/stack-patches.ts";

export interface Rule {
  alert?: string;
  record?: string;
  expr: string;
  labels?: Record<string, string>;
}

export interface Monitored {
  name: string;
  addons: readonly AddonPlan[];
  /** Of kube-prometheus-stack. */
  values: Values;
  items: BackupItem[];
  /** CronJobs in this cluster that take snapshots of etcd. */
  snapshotJobs: string[];
}

/** @param edits of `orrery:cluster`, by stack */
export function exampleWith(example: string, defaults: Defaults, edits: Values = {}): StackFiles {
  const files = readStackFiles(join(projectFolder, "examples", example));
  const releases = Object.fromEntries(Object.keys(files.shared.releases).map((name) => [name, { defaults }]));
  return mergeValues({ ...files }, { shared: { releases }, clusters: edits }) as unknown as StackFiles;
}

export function monitoredIn(files: StackFiles): Monitored[] {
  return Object.keys(files.clusters).flatMap((stack) => {
    const { facts, addons, backups, downstream } = planCluster(stack, files);
    const others = downstream?.clusters ?? [];
    const all = [
      { name: facts.name, addons, backups, objects: others.flatMap(({ services }) => services) },
      ...others.map(({ name, backups }) => ({ name, addons: downstream?.addons[name] ?? [], backups, objects: [] })),
    ];
    return all.flatMap(({ name, addons, backups, objects }) => {
      const values = addons.find((each) => each.name === "kube-prometheus-stack")?.values;
      const snapshotJobs = [...addons.flatMap((each) => each.objects), ...objects]
        .filter(({ kind, metadata }) => kind === "CronJob" && /^(talos-backup$|etcd-)/.test(metadata.name))
        .map(({ metadata }) => metadata.name);
      return values ? { name, addons, values, items: backups?.items ?? [], snapshotJobs } : [];
    });
  });
}

export function isAgent({ values }: Monitored): boolean {
  return valueAt(values, ["prometheus", "agentMode"]) === true;
}

/** Returns the cluster itself, or the one with a route for the host to which it sends its metrics. */
export function evaluatorOf(cluster: Monitored, all: readonly Monitored[]): Monitored {
  if (!isAgent(cluster)) return cluster;
  const { host } = new URL(String(valueAt(cluster.values, ["prometheus", "prometheusSpec", "remoteWrite", 0, "url"])));
  const receives = ({ addons }: Monitored) =>
    addons.flatMap(({ objects }) => objects).some((each) => listAt<string>(each, "spec.hostnames").includes(host));
  return all.find(receives) ?? assert.fail(`no cluster receives ${host}`);
}

export function groupsOf({ values }: Monitored): { name: string; rules: Rule[] }[] {
  return Object.values(values.additionalPrometheusRulesMap ?? {}).flatMap((each) => listAt(each, "groups"));
}

/** Returns the entries for kube-state-metrics whose objects its role can list. */
export function exportedResources({ values }: Monitored): Values[] {
  const own = values["kube-state-metrics"];
  const allowed = listAt(own, "rbac.extraRules").map(({ apiGroups, resources }) => `${resources}.${apiGroups}`);
  return listAt<Values>(own, "customResourceState.config.spec.resources").filter(({ groupVersionKind }) => {
    const { group, kind } = groupVersionKind as { group: string; kind: string };
    const plural = kind.endsWith("y") ? `${kind.slice(0, -1)}ies` : `${kind}s`;
    return allowed.includes(`${plural.toLowerCase()}.${group}`);
  });
}

/** Returns the recording rules that kube-state-metrics turns into series. */
export function expectedBackups(cluster: Monitored): Rule[] {
  const paths = exportedResources(cluster)
    .filter((each) => valueAt(each, ["groupVersionKind", "kind"]) === "PrometheusRule")
    .map((each) => String(valueAt(each, ["metrics", 0, "each", "gauge", "path"])));
  return groupsOf(cluster).flatMap(({ name, rules }) =>
    paths.includes(`spec,groups,[name=${name}],rules`) ? rules : [],
  );
}
