import type { ChartsPlan } from "./planned-charts.ts";

/**
 * Returns whether the add-ons of downstream clusters come from Git. The state then lacks their versions, so only
 * `orrery render`, which writes the files for Git, knows whether a version is new.
 */
export function hasRenderedAddons({ config: { downstream } }: ChartsPlan): boolean {
  return downstream?.delivery === "git" || downstream?.platform === "argocd";
}
