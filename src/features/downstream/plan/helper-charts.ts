import type { Addons } from "../../../addons/plan/feature-addons.ts";
import { autoscalerChart, autoscalerName } from "../resources/autoscaler.ts";

export default { charts: [{ chart: autoscalerChart, releaseName: autoscalerName }] } satisfies Addons;
