import type { ChartsPlan } from "./planned-charts.ts";

/** Returns whether the add-ons of downstream clusters come from Git. Only `render` then knows whether a version is new. */
export function hasRenderedAddons({ config: { downstream } }: ChartsPlan): boolean {
  return downstream?.delivery === "git" || downstream?.platform === "argocd";
}
