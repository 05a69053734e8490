import { directCharts, type UsedChart } from "../../addons/charts/provide-archives.ts";
import { chartOfAutoscaler } from "../../features/downstream/resources/autoscaler.ts";
import type { ClusterPlan } from "./plan.ts";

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
