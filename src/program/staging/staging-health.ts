/** Checks the add-ons and health checks of a staging cluster: the one that another cluster names in `after`. */

import { workloadNames } from "../../addons/delivery/expected-addons.ts";
import { installingAddon } from "../../addons/versions/providers.ts";
import { entryOf, versionGroup } from "../../addons/versions/upgrade-rules.ts";
import { builtInFiles } from "../../catalogue/index.ts";
import type { Release } from "../../config/index.ts";
import { observeStaging, type StagingProblem } from "../../features/downstream/operations/observe-staging.ts";
import type { Deployed } from "../../model/facts.ts";
import type { ExpectedAddon } from "../../operations/observed/platform/types.ts";
import { storedCharts } from "../charts/stored-charts.ts";
import { expectedPlatform } from "../read/expected-platform.ts";
import { isSameRelease } from "./release-record.ts";

/** @param changed names of the add-ons whose changes wait for that cluster */
export function readStaging(name: string, deployed: Deployed, changed: readonly string[]): Promise<StagingProblem> {
  return observeStaging(name, deployed, expectedPlatform(deployed), (cluster) =>
    downstreamAddons(deployed, cluster, changed),
  );
}

/** Returns which health check fails in the staging cluster, or which add-on that the release affects in the waiting one. */
export async function releaseProblem(
  name: string,
  staging: Deployed,
  waiting: Deployed,
  next: Release,
): Promise<string | undefined> {
  const affected = affectedAddons(waiting, next);
  const problemOf = await readStaging(name, staging, affected);
  return problemOf(affected);
}

/**
 * Returns the add-ons of a cluster that a release affects: those with a new chart. A new Talos, Kubernetes or network can
 * also break all other add-ons of the catalogue. The user's own applications then only count through health checks.
 */
export function affectedAddons({ release: current, outputs }: Deployed, next: Release): string[] {
  const withNewChart = Object.keys({ ...current?.charts, ...next.charts })
    .filter((addon) => current?.charts?.[addon] !== next.charts?.[addon])
    .map(installingAddon)
    .flatMap(versionGroup);
  const changesOnlyCharts = isSameRelease(current, { ...next, charts: current?.charts });
  const affected = new Set(changesOnlyCharts ? withNewChart : [...withNewChart, ...builtInFiles().keys()]);
  const installed = (outputs?.().addons ?? []) as { name: string }[];
  return installed.map(({ name }) => name).filter((name) => affected.has(name));
}

/**
 * Returns the add-ons to check in a downstream cluster. Their workloads are optional, because the cluster's labels may
 * not select the add-on.
 */
function downstreamAddons(deployed: Deployed, cluster: string, names: readonly string[]): ExpectedAddon[] {
  const stored = storedCharts(deployed);
  return [...new Set(names)].flatMap((name) => {
    const [version, entry] = [stored({ addon: name, cluster }), entryOf(name)];
    if (!version) return [];
    const namespace = entry?.namespace.name;
    const optional = workloadNames(entry?.workloads?.({}) ?? [], namespace);
    return {
      name,
      namespace,
      delivery: "downstream",
      chart: { name: entry?.chart?.name, version },
      objects: [],
      optional,
    };
  });
}
