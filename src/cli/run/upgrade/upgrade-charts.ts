/** Selects the charts for the steps of an upgrade before its last one. Pure functions. */

import { defaultVersion } from "../../../addons/versions/chart-version.ts";
import { releaseKeys } from "../../../addons/versions/named-version.ts";
import { versionGroup } from "../../../addons/versions/upgrade-rules.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { compareVersions, minorOf } from "../../../config/compatibility.ts";
import { type ChartsPlan, type PlannedChart, plannedCharts } from "../../../program/charts/planned-charts.ts";
import { changedCharts, type VersionOf } from "../../../program/charts/stored-charts.ts";
import type { ReleaseVersions } from "./upgrade-path.ts";

/**
 * Returns `charts` for the release of a step. A named version can need the final Kubernetes, and only the last step
 * obeys `after`, so deployed charts wait for that step.
 * @param steps this step, and those before it
 */
export function chartsOfStep(
  plan: ChartsPlan,
  stored: VersionOf,
  steps: readonly ReleaseVersions[],
): Record<string, string> | undefined {
  const { facts, config } = plan;
  const waiting = plannedCharts(plan).filter(({ addon, source, releaseName, followsRelease }) => {
    if (releaseKeys.has(addon) || source === "cluster" || releaseName !== facts.releaseName) return false;
    return source === "release" || (config.after !== undefined && !followsRelease);
  });
  const charts = { ...facts.release.charts };
  for (const change of changedCharts(waiting, stored)) {
    const group = versionGroup(change.addon);
    // Downstream clusters share the entry, and none must be downgraded.
    const deployed = waiting.flatMap((each) => (group.includes(each.addon) && stored(each)) || []);
    const version = [...deployed, ...versionsBetween(change, plan, steps)].sort(compareVersions).at(-1);
    for (const addon of group) charts[addon] = version ?? change.from;
  }
  return Object.keys(charts).length > 0 ? charts : undefined;
}

/** Returns the older minor versions that the catalogue selects for the Kubernetes or Cilium of the steps. */
function versionsBetween(
  { addon, chart }: PlannedChart,
  { facts }: ChartsPlan,
  steps: readonly ReleaseVersions[],
): string[] {
  const entry = catalogue().find(({ name }) => name === addon);
  if (typeof entry?.chart?.version !== "function") return [];
  return steps
    .map((step) => defaultVersion(entry, { ...facts, release: { ...facts.release, ...step } }))
    .filter((version) => compareVersions(version, minorOf(chart.version)) < 0);
}
