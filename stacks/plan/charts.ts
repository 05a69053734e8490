import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { archivePath, type Chart, chartsFolder, packChart } from "../../catalogue/charts/archive.ts";
import { ChartStore } from "../../catalogue/charts/chart-store.ts";
import { chartOfAutoscaler } from "../../components/downstream-clusters/autoscaler.ts";
import { Unavailable } from "../../machines/tools/download.ts";
import { writeAtomically } from "../../machines/tools/write-atomically.ts";
import { plannedCharts } from "../charts/planned-charts.ts";
import { changedCharts, type VersionOf } from "../charts/stored-charts.ts";
import type { ClusterPlan } from "./plan.ts";

/**
 * Downloads the missing charts of a cluster's releases into the project, and packs those from its folders.
 * @param stored the deployed versions
 * @throws pulumi.RunError that lists all charts that are not available
 */
export async function provideCharts(plan: ClusterPlan, folder: string, stored?: VersionOf): Promise<void> {
  const store = new ChartStore(folder, chartsFolder);
  // An update of Orrery can raise a version in a site that does not reach the repository.
  const wayBack = (chart: Chart): string => {
    const changes = stored ? changedCharts(plannedCharts(plan), stored) : [];
    const { from = "", clusterPath } = changes.find((each) => each.chart === chart) ?? {};
    const isThere = clusterPath && !store.has(chart) && store.has({ ...chart, version: from });
    return isThere ? `; to keep the deployed version, set ${clusterPath}.version to ${from}` : "";
  };
  const problems = await Promise.all(
    releasedCharts(plan).map(async ({ usedBy, chart }) => {
      try {
        if (chart.local) packLocalChart(chart, folder);
        else await store.provide(chart);
        return [];
      } catch (error) {
        if (!(error instanceof Unavailable)) throw error;
        return [`${usedBy}: ${error.message}${wayBack(chart)}`];
      }
    }),
  );
  if (problems.flat().length > 0) throw new pulumi.RunError(problems.flat().join("\n"));
}

function packLocalChart(chart: Chart, project: string): void {
  const files = Object.entries(chart.local?.files ?? {}).map(([path, content]) => [
    path,
    Buffer.from(content, "base64"),
  ]);
  writeAtomically(join(project, archivePath(chart)), packChart(chart.name, chart.version, Object.fromEntries(files)));
}

/** Returns the charts that Pulumi installs itself. Argo CD, Flux and Sveltos download theirs in the cluster. */
export function releasedCharts({ addons, downstream }: ClusterPlan): { usedBy: string; chart: Chart }[] {
  const scalers = (downstream?.clusters ?? []).flatMap(({ name, autoscaler }) =>
    autoscaler ? { usedBy: `autoscaler of downstream cluster ${name}`, chart: chartOfAutoscaler(autoscaler) } : [],
  );
  return [
    ...addons.flatMap(({ name, chart, delivery, fromGit }) =>
      chart && delivery === "direct" && !fromGit ? [{ usedBy: `add-on ${name}`, chart }] : [],
    ),
    ...scalers.filter((each) => each === scalers.find(({ chart }) => chart.version === each.chart.version)),
  ];
}
