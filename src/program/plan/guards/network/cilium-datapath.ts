/**
 * Guards a change of Cilium's datapath mode. Cilium cannot switch running pods between veth and netkit devices. Newer
 * agents refuse to start, and older ones drop traffic.
 * Source: github.com/cilium/cilium: Documentation/operations/performance/tuning.rst, pull requests 42482 and 44048.
 */
import type { AddonPlan, Values } from "../../../../addons/addon.ts";
import { type ClusterConfig, type Problem, problemIf } from "../../../../config/index.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import { datapathGuide, datapathMode } from "../../../../operations/pending-settings/cilium-datapath.ts";

export interface DeployedValues {
  chartOf?: (addon: string) => { values?: Values } | undefined;
}

export function datapathProblems(
  deployed: DeployedValues,
  config: ClusterConfig,
  addons: readonly AddonPlan[],
): Problem[] {
  const change = datapathChange(deployed, addons);
  return problemIf(change && !config.allowNetworkPluginChange, {
    path: "addons.cilium.values.bpf.datapathMode",
    message: `would change ${change}, which breaks Cilium on every node that still has pods of the previous mode`,
    hint: `restore the previous value, or set allowNetworkPluginChange: true and follow ${datapathGuide}`,
  });
}

export function datapathWarnings(
  deployed: DeployedValues,
  config: ClusterConfig,
  addons: readonly AddonPlan[],
): string[] {
  const change = config.allowNetworkPluginChange && datapathChange(deployed, addons);
  return change
    ? [`Cilium's datapath mode changes ${change}, so you must recreate the pods of every node: ${datapathGuide}`]
    : [];
}

function datapathChange({ chartOf }: DeployedValues, addons: readonly AddonPlan[]): string | undefined {
  const [before, after] = [chartOf?.("cilium"), addons.find(({ name }) => name === "cilium")].map(
    (chart) => chart?.values && modeOf(chart.values),
  );
  return before && after && before !== after ? `from ${before} to ${after}` : undefined;
}

function modeOf(values: Values): string {
  return datapathMode(valueAt(values, ["bpf", "datapathMode"]), Boolean(valueAt(values, ["bpf", "tproxy"])));
}
