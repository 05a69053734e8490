import { addonParts, type HelperChart } from "../plan/feature-addons.ts";

export function helperCharts(): readonly HelperChart[] {
  return addonParts().flatMap(({ charts = [] }) => charts);
}

export function helperNamed(name: string): HelperChart | undefined {
  return helperCharts().find(({ chart }) => chart.name === name);
}
