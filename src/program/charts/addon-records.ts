/**
 * Decides which facts about add-ons (namespace, delivery tool, Helm values) a run records in the Pulumi state.
 * Some values are "fixed": they can't change after the installation, so their record is never overwritten. A missing
 * record is filled from the deployed values. The planned value is only used if the add-on is new, or is known to run
 * with it, because the user may just have edited it. Pure functions.
 */
import type { AddonPlan, Values } from "../../addons/addon.ts";
import { deployedValue } from "../../addons/delivery/deployed-values.ts";
import { entryOf } from "../../addons/versions/upgrade-rules.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { AddonRecord, AddonRecords } from "../../model/addon-records.ts";
import type { Deployed, DeployedChart } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import { storedObjects } from "../read/stored-objects.ts";
import { gitChartStates } from "./changed-releases.ts";
import { downstreamChart } from "./delivered-addons.ts";
import { type ChartsPlan, chartKey } from "./planned-charts.ts";
import { finishedCharts } from "./stored-charts.ts";

type Charts = Pick<AddonRecords, "addons" | "values">;

export function chartsToRecord(plan: ChartsPlan, deployed: Deployed): Charts {
  const stored: Charts = deployed.records?.() ?? { addons: {}, values: {} };
  const [gitStateOf, finished] = [gitChartStates(plan, deployed), finishedCharts(deployed)];
  // Keep the stored entries of the cluster's own add-ons, even removed ones, because a removal can fail or be refused.
  // After a successful removal, the entry is ignored.
  const isOwn = ([key]: [string, unknown]): boolean => !key.includes("/");
  const addons = Object.fromEntries(Object.entries(stored.addons).filter(isOwn));
  const values = Object.fromEntries(Object.entries(stored.values).filter(isOwn));

  for (const addon of plan.addons) {
    const { name, namespace, delivery, fromGit } = addon;
    const [record, chart] = [stored.addons[name], deployed.chartOf?.(name)];
    // If a refresh has dropped the chart's resource from the state, leave the add-on's record unchanged.
    if (!addon.chart || (chart?.isDropped && !fromGit)) continue;
    const isNew = !chart && finished({ addon: name }) === undefined;
    const fixed = fixedValues(addon, record, chart, () => isNew || gitStateOf(name) === "unchanged");
    const found = deployed.namespaceOf?.(name) ?? (isNew ? namespace.name : undefined);
    const place = record?.namespace ?? (entryOf(name)?.movable && found === namespace.name ? found : undefined);
    addons[name] = { ...fixed, ...(!fromGit && { delivery, ...(place && { namespace: place }) }) };
    if (fromGit) delete values[name];
    else values[name] = addon.values;
  }

  const { outputs } = storedObjects(deployed, types.downstreamClusters);
  for (const { name: cluster, addons: all } of plan.managed ?? []) {
    for (const addon of all) {
      const key = chartKey({ addon: addon.name, cluster });
      if (addon.name === "cilium") values[key] = { bpf: addon.values.bpf };
      if (!entryOf(addon.name)?.fixedSettings) continue;
      const chart = downstreamChart(outputs, cluster, addon.name);
      addons[key] = fixedValues(addon, stored.addons[key], chart, () => !chart && gitStateOf(key) !== "changed");
    }
  }
  const hasContent = ([, record]: [string, AddonRecord]): boolean => Object.keys(record).length > 0;
  return { addons: Object.fromEntries(Object.entries(addons).filter(hasContent)), values };
}

/** Returns the fixed values to record. @param isPlanProof whether the planned values may be recorded */
function fixedValues(
  { name, values }: AddonPlan,
  record: AddonRecord | undefined,
  chart: Pick<DeployedChart, "values" | "resource"> | undefined,
  isPlanProof: () => boolean,
): Pick<AddonRecord, "fixed"> {
  const entries = Object.values(entryOf(name)?.fixedSettings ?? {}).flatMap(({ value: path }) => {
    const { value, editedIn } = deployedValue(path, record, chart) ?? {
      value: isPlanProof() ? valueAt(values, path) : null,
    };
    return value == null || editedIn ? [] : [[path.join("."), value]];
  });
  return entries.length > 0 ? { fixed: Object.fromEntries(entries) as Values } : {};
}
