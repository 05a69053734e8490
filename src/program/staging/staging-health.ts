/** Checks the add-ons and health checks of a staging cluster: the one that another cluster names in `after`. */

import { installingAddon } from "../../addons/versions/providers.ts";
import { versionGroup } from "../../addons/versions/upgrade-rules.ts";
import { builtInFiles } from "../../catalogue/index.ts";
import type { Release } from "../../config/index.ts";
import type { Deployed } from "../../model/facts.ts";
import { observeStaging, type StagingProblem } from "../../operations/upgrade/observe-staging.ts";
import { expectedPlatform } from "../read/expected-platform.ts";
import { readingOfFeatures } from "../read/reading.ts";
import { isSameRelease } from "./release-record.ts";

/** @param changed names of the add-ons whose changes wait for that cluster */
export function readStaging(name: string, deployed: Deployed, changed: readonly string[]): Promise<StagingProblem> {
  return observeStaging(name, deployed, expectedPlatform(deployed), async (cluster) => {
    for (const { staging } of readingOfFeatures()) await staging?.(cluster, changed);
  });
}

/**
 * Returns the first problem in the staging cluster: a failing health check, or an unhealthy add-on among those that the
 * next release affects in the waiting cluster.
 */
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
 * Returns the add-ons of a cluster that the next release affects: those with a new chart. If more than charts change,
 * such as Talos or Kubernetes, all built-in add-ons count too. The user's own applications are then only covered by
 * health checks.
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
