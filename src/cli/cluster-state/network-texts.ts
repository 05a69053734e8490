import type { SharedConfig } from "../../config/index.ts";
import { featureParts } from "../../features.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";

/** Returns the texts that a feature adds to the command `network`, by the name of their part. */
export type NetworkTexts = (plan: ClusterPlan, shared: SharedConfig) => Record<string, string>;

export function networkTextsOf(plan: ClusterPlan, shared: SharedConfig): Record<string, string> {
  return Object.assign({}, ...featureParts<NetworkTexts>("networkTexts").map((textsOf) => textsOf(plan, shared)));
}
