import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { archivePath, type Chart, chartsFolder, packChart } from "../../catalogue/charts/archive.ts";
import { ChartStore } from "../../catalogue/charts/chart-store.ts";
import { chartOfAutoscaler } from "../../components/downstream-clusters/autoscaler.ts";
import { Unavailable } from "../../machines/tools/download.ts";
import { writeAtomically } from "../../machines/tools/write-atomically.ts";
import type { ClusterPlan } from "./plan.ts";

/**
 * Downloads the missing charts of a cluster's releases into the project, and packs those from its folders.
 * @throws pulumi.RunError that lists all charts that are not available
 */
export async function provideCharts(plan: ClusterPlan, folder: string): Promise<void> {
  const store = new ChartStore(folder, chartsFolder);
  const problems = await Promise.all(
    releasedCharts(plan).map(async ({ usedBy, chart }) => {
      try {
        if (chart.local) packLocalChart(chart, folder);
        else await store.provide(chart);
        return [];
      } catch (error) {
        if (!(error instanceof Unavailable)) throw error;
        return [`${usedBy}: ${error.message}`];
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
