import { featureParts } from "../../features.ts";
import type { Chart } from "../addon.ts";

/** A chart that is no add-on: a feature installs it in the stack's own cluster, once for each managed cluster that needs it. */
export interface HelperChart {
  /** With its default version. A release can name another one under the name of the chart. */
  chart: Chart;
  /** Returns the name of its Helm release for a managed cluster. */
  releaseName(cluster: string): string;
}

export function helperCharts(): readonly HelperChart[] {
  return featureParts<readonly HelperChart[]>("charts").flat();
}

export function helperNamed(name: string): HelperChart | undefined {
  return helperCharts().find(({ chart }) => chart.name === name);
}
