import { join } from "node:path";
import { Unavailable } from "../../util/download.ts";
import { writeAtomically } from "../../util/write-atomically.ts";
import type { AddonPlan } from "../addon.ts";
import { isByPulumi } from "../delivery/delivery.ts";
import { archivePath, type Chart, chartsFolder, packChart } from "./archive.ts";
import { ChartStore } from "./chart-store.ts";

export interface UsedChart {
  usedBy: string;
  chart: Chart;
}

/** Returns the charts that Pulumi installs itself. Argo CD, Flux and Sveltos download theirs in the cluster. */
export function directCharts(addons: readonly AddonPlan[]): UsedChart[] {
  return addons.flatMap(({ name, chart, delivery, fromGit }) =>
    chart && isByPulumi(delivery) && !fromGit ? [{ usedBy: `add-on ${name}`, chart }] : [],
  );
}

/**
 * Downloads missing charts into the project, and packs those from its folders.
 * @param hintFor returns text to append to the problem of a chart
 * @returns a problem for each chart that is not available
 */
export async function provideArchives(
  charts: readonly UsedChart[],
  folder: string,
  hintFor: (chart: Chart, store: ChartStore) => string = () => "",
): Promise<string[]> {
  const store = new ChartStore(folder, chartsFolder);
  const problems = await Promise.all(
    charts.map(async ({ usedBy, chart }) => {
      try {
        if (chart.local) packLocalChart(chart, folder);
        else await store.provide(chart);
        return [];
      } catch (error) {
        if (!(error instanceof Unavailable)) throw error;
        return [`${usedBy}: ${error.message}${hintFor(chart, store)}`];
      }
    }),
  );
  return problems.flat();
}

function packLocalChart(chart: Chart, project: string): void {
  const files = Object.entries(chart.local?.files ?? {}).map(([path, content]) => [
    path,
    Buffer.from(content, "base64"),
  ]);
  writeAtomically(join(project, archivePath(chart)), packChart(chart.name, chart.version, Object.fromEntries(files)));
}
