import type { HelperChart } from "../../../addons/versions/helper-charts.ts";
import { autoscalerChart, autoscalerName } from "../resources/autoscaler.ts";

export default [{ chart: autoscalerChart, releaseName: autoscalerName }] satisfies HelperChart[];
