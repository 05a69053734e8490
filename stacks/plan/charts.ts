import * as pulumi from "@pulumi/pulumi";
import { type Chart, chartsFolder } from "../../catalogue/charts/archive.ts";
import { ChartStore } from "../../catalogue/charts/chart-store.ts";
import { autoscalerChart } from "../../components/downstream-clusters/autoscaler.ts";
import { Unavailable } from "../../io/download.ts";
import type { ClusterPlan } from "./plan.ts";

/**
 * Downloads the missing charts of a cluster's releases into the project.
 * @throws pulumi.RunError that lists all charts that are not available
 */
export async function provideCharts(plan: ClusterPlan, folder: string): Promise<void> {
  const store = new ChartStore(folder, chartsFolder);
  const problems = await Promise.all(
    releasedCharts(plan).map(async ({ usedBy, chart }) => {
      try {
        await store.provide(chart);
        return [];
      } catch (error) {
        if (!(error instanceof Unavailable)) throw error;
        return [`${usedBy}: ${error.message}`];
      }
    }),
  );
  if (problems.flat().length > 0) throw new pulumi.RunError(problems.flat().join("\n"));
}

/** Returns the charts that Pulumi installs itself. Argo CD, Flux and Sveltos download theirs in the cluster. */
export function releasedCharts({ addons, downstream }: ClusterPlan): { usedBy: string; chart: Chart }[] {
  const scaled = downstream?.clusters.find(({ autoscaler }) => autoscaler);
  return [
    ...addons.flatMap(({ name, chart, delivery, fromGit }) =>
      chart && delivery === "direct" && !fromGit ? [{ usedBy: `add-on ${name}`, chart }] : [],
    ),
    ...(scaled ? [{ usedBy: `autoscaler of downstream cluster ${scaled.name}`, chart: autoscalerChart }] : []),
  ];
}
