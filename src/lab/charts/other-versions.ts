/** Versions of charts other than the current ones of the catalogue. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { advisories, fixOf } from "../../addons/versions/advisories.ts";
import { overridesOf, spelledLike } from "../../addons/versions/chart-version.ts";
import { earlierCharts } from "../../addons/versions/earlier-versions.compat.ts";
import { refusedStep, versionGroup } from "../../addons/versions/upgrade-rules.ts";
import { compareVersions, minorNumber } from "../../config/compatibility.ts";
import type { Release, StackFiles } from "../../config/index.ts";
import { writeAtomically } from "../../util/write-atomically.ts";
import { chartSources, defaultVersions, publishVersions } from "../kubernetes/charts.ts";

export type NamedVersions = [addon: string, version: string][];

export function namedVersions({ shared, clusters }: Pick<StackFiles, "shared" | "clusters">): NamedVersions {
  const places = Object.values(clusters).flatMap(({ addons, downstream }) => [
    { addons },
    ...(downstream ? [downstream, ...Object.values(downstream.clusters)] : []),
  ]);
  const lists = [...Object.values(shared.releases).map(({ charts = {} }) => charts), ...places.map(overridesOf)];
  return lists.flatMap((list) => Object.entries(list));
}

/** Publishes the versions that the stack files name. Like a real repository, the lab keeps each version that it once had. */
export function publishNamedVersions(folder: string, releases: readonly Release[], named: NamedVersions = []): void {
  const file = join(folder, "chart-versions.json");
  const versions = new Map<string, string[]>(existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : []);
  // Other charts follow these two, which a cluster can override.
  const variants = releases.flatMap((release) => [
    release,
    ...named.flatMap(([addon, cilium]) => (addon === "cilium" ? { ...release, cilium: spelledLike("", cilium) } : [])),
  ]);
  const gateways = named.flatMap(([addon, gatewayApi]) =>
    addon === "gateway-api" ? variants.map((release) => ({ ...release, gatewayApi })) : [],
  );
  // `outdated` tries the next Kubernetes, which can select other charts.
  const upgraded = releases.map((release) => ({
    ...release,
    kubernetes: `1.${minorNumber(release.kubernetes) + 1}.0`,
  }));
  for (const source of chartSources()) {
    const usual = defaultVersions(source, [...variants, ...gateways, ...upgraded]);
    const own = named.flatMap(([addon, version]) =>
      versionGroup(source.name).includes(addon) ? spelledLike(usual[0] ?? "", version) : [],
    );
    // Clusters keep this version, and the labs of early releases have no record of it.
    const earlier = earlierCharts[source.name];
    if (earlier) own.push(earlier.version);
    versions.set(source.name, [
      ...new Set([...(versions.get(source.name) ?? []), ...usual, ...stepsOf(source.name, usual), ...own]),
    ]);
  }
  writeAtomically(file, JSON.stringify([...versions]));
  publishVersions(versions);
}

/**
 * Returns the first patch of each minor version that the upgrade path of a chart needs between these versions, and the
 * version that fixes its known faults.
 */
function stepsOf(addon: string, versions: readonly string[]): string[] {
  const sorted = versions.toSorted(compareVersions);
  const [oldest = "", newest = ""] = [sorted[0], sorted.at(-1)];
  const { between } = (addon !== "cilium" && refusedStep(addon, oldest, newest)) || {};
  if (!between || oldest.split(".")[0] !== newest.split(".")[0]) return [];
  const step = spelledLike(oldest, `${between}.0`);
  const known = advisories.filter((each) => "chart" in each && versionGroup(addon).includes(each.chart));
  return [step, fixOf(known, step), ...stepsOf(addon, [step, newest])];
}
