/**
 * Warns about downstream upgrades that skip staging.
 * `after` only holds the release of the management cluster, and not the other releases of its downstream clusters.
 */

import { pathOf } from "../../../config/problems.ts";
import type { Deployed } from "../../../model/facts.ts";
import { type ChartsPlan, plannedCharts } from "../../../program/charts/planned-charts.ts";
import { changedCharts, isSameVersion, type VersionOf } from "../../../program/charts/stored-charts.ts";
import { deployedDownstream } from "../resources/deployed.ts";

/**
 * Names the new versions that downstream clusters get without staging.
 * @param running clusters in the state or in Git
 * @param stored versions of their charts
 * @param isStaged whether the management cluster's versions in the plan have passed staging, and so need no warning
 */
export function unstagedWarnings(
  plan: ChartsPlan,
  running: Deployed["downstream"],
  stored: VersionOf,
  isStaged = true,
): string[] {
  const { config, facts, downstream } = plan;
  if (config.after === undefined || !downstream) return [];
  const tried = isStaged ? facts.release : undefined;
  const charts = plannedCharts(plan);
  const own = new Map(
    charts.filter(({ cluster }) => isStaged && !cluster).map(({ addon, chart }) => [addon, chart.version]),
  );
  const changed = changedCharts(charts, stored).filter(
    ({ addon, chart, source, followsRelease }) =>
      followsRelease && source !== "cluster" && !isSameVersion(own.get(addon), chart.version),
  );
  return downstream.clusters.flatMap(({ name, steps }) => {
    const release = config.downstream?.clusters[name]?.release ?? config.release;
    const [before, next] = [running?.get(name), deployedDownstream(steps.flat()).get(name)];
    if (release === config.release || !before || !next) return [];
    // Only the name of an image has the patch version.
    const [oldTalos, talos] = [before, next].map((each) => each.image?.split("-")[0] ?? each.talos);
    const versions = [
      [oldTalos, tried?.talos].includes(talos) ? [] : `Talos ${talos}`,
      [before.kubernetes, tried?.kubernetes].includes(next.kubernetes) ? [] : `Kubernetes ${next.kubernetes}`,
      changed.filter(({ cluster }) => cluster === name).map(({ addon, chart }) => `${addon} ${chart.version}`),
    ].flat();
    if (versions.length === 0) return [];
    return (
      `the cluster ${name} gets ${versions.join(", ")} without waiting for ${config.after}, because \`after\` does not cover its release "${release}"; ` +
      `to hold it back, set ${pathOf(["downstream", "clusters", name, "release"])} to a release with its current versions`
    );
  });
}
