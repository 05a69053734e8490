import type { Deployed } from "../../model/facts.ts";
import { storedCharts } from "../../program/charts/stored-charts.ts";
import type { Part } from "./versioned-parts.ts";

/** Returns the version in the state of a stack; undefined if it has none. */
export function runningVersion({ name, chart, downstream }: Part, deployed: Deployed | undefined): string | undefined {
  if (chart) return deployed && storedCharts(deployed)({ addon: name, cluster: downstream });
  const versions = downstream ? deployed?.downstream?.get(downstream) : deployed?.release;
  return name === "talos" ? versions?.talos : versions?.kubernetes;
}
