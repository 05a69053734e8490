import type { Chart } from "../../catalogue/charts/archive.ts";
import type { ChartStore } from "../../catalogue/charts/chart-store.ts";
import { directCharts, provideArchives, type UsedChart } from "../../catalogue/charts/provide-archives.ts";
import { chartOfAutoscaler } from "../../components/downstream-clusters/autoscaler.ts";
import { type Finding, refusals } from "../../model/findings.ts";
import { plannedCharts } from "../charts/planned-charts.ts";
import { changedCharts, type VersionOf } from "../charts/stored-charts.ts";
import type { ClusterPlan } from "./plan.ts";

/**
 * Downloads the missing charts of a cluster's releases into the project, and packs those from its folders.
 * @param stored the deployed versions
 * @returns a refusal for each chart that is not available
 */
export async function provideCharts(plan: ClusterPlan, folder: string, stored?: VersionOf): Promise<Finding[]> {
  // Newer defaults can raise a version in a site that does not reach the repository.
  const wayBack = (chart: Chart, store: ChartStore): string => {
    const changes = stored ? changedCharts(plannedCharts(plan), stored) : [];
    const { from = "", clusterPath } = changes.find((each) => each.chart === chart) ?? {};
    const isThere = clusterPath && !store.has(chart) && store.has({ ...chart, version: from });
    return isThere ? `; to keep the deployed version, set ${clusterPath}.version to ${from}` : "";
  };
  const problems = await provideArchives(releasedCharts(plan), folder, wayBack);
  return refusals(...problems);
}

/** Returns the charts of all Helm releases in the stack. */
export function releasedCharts({ addons, downstream }: ClusterPlan): UsedChart[] {
  const scalers = (downstream?.clusters ?? []).flatMap(({ name, autoscaler }) =>
    autoscaler ? { usedBy: `autoscaler of downstream cluster ${name}`, chart: chartOfAutoscaler(autoscaler) } : [],
  );
  return [
    ...directCharts(addons),
    ...scalers.filter((each) => each === scalers.find(({ chart }) => chart.version === each.chart.version)),
  ];
}
