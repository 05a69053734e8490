import { directCharts, type UsedChart } from "../../addons/charts/provide-archives.ts";
import type { ClusterPlan } from "./plan.ts";

/** Returns the charts of all Helm releases in the stack. */
export function releasedCharts({ addons, managed = [] }: ClusterPlan): UsedChart[] {
  const used = managed.flatMap(({ helpers }) => helpers.map(({ title, chart }) => ({ usedBy: title, chart })));
  const byVersion = Map.groupBy(used, ({ chart }) => `${chart.name} ${chart.version}`);
  return [...directCharts(addons), ...[...byVersion.values()].flatMap((same) => same.slice(0, 1))];
}
