import type { Chart } from "../../../addons/charts/archive.ts";
import type { ChartStore } from "../../../addons/charts/chart-store.ts";
import { provideArchives } from "../../../addons/charts/provide-archives.ts";
import { type Finding, refusals } from "../../../model/findings.ts";
import { plannedCharts } from "../../charts/planned-charts.ts";
import { changedCharts, type VersionOf } from "../../charts/stored-charts.ts";
import { releasedCharts } from "../../plan/charts.ts";
import type { ClusterPlan } from "../../plan/plan.ts";

/**
 * Downloads the missing charts of a cluster's Helm releases into the project, and packs those from its folders.
 * @param stored the deployed versions
 * @returns a refusal for each chart that is not available
 */
export async function provideCharts(plan: ClusterPlan, folder: string, stored?: VersionOf): Promise<Finding[]> {
  // Name the way back to the deployed version: a newer set of default versions (`defaults`) can select a chart that a
  // site without access to the chart repository cannot download.
  const wayBack = (chart: Chart, store: ChartStore): string => {
    const changes = stored ? changedCharts(plannedCharts(plan), stored) : [];
    const { from = "", clusterPath } = changes.find((each) => each.chart === chart) ?? {};
    const isThere = clusterPath && !store.has(chart) && store.has({ ...chart, version: from });
    return isThere ? `; to keep the deployed version, set ${clusterPath}.version to ${from}` : "";
  };
  const problems = await provideArchives(releasedCharts(plan), folder, wayBack);
  return refusals(...problems);
}
