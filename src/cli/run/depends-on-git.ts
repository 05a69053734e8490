import { hasRenderedAddons } from "../../program/charts/rendered-addons.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";

/** Returns whether some changes of a stack file only reach the cluster through Git. */
export function dependsOnGit(plan: ClusterPlan): boolean {
  return hasRenderedAddons(plan) || plan.addons.some(({ fromGit }) => fromGit);
}
