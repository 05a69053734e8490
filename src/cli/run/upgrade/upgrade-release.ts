/** The release of each step of an upgrade before its last one. Pure functions. */
import { withoutUndefined } from "../../../addons/merge.ts";
import { minorOf } from "../../../config/compatibility.ts";
import { isObject } from "../../../config/is-object.ts";
import { clusterKey, sharedKey, stackFileName } from "../../../config/load.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Release } from "../../../config/shared.ts";
import type { ClusterRelease, Deployed } from "../../../model/facts.ts";
import { startedIn, withStarted } from "../../../program/charts/started-defaults.ts";
import { storedCharts } from "../../../program/charts/stored-charts.ts";
import { sharedStack } from "../../../program/names.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { UsageError } from "../../command-line/arguments.ts";
import type { withChangedStackFiles } from "../../engine/work-copy.ts";
import { chartsOfStep } from "./upgrade-charts.ts";
import type { ReleaseVersions } from "./upgrade-path.ts";

/**
 * Returns the release of a step. An Image Factory has extensions for every Talos version, but images from the imager
 * need a release in the stack file that lists the extensions for that version.
 */
export function releaseFor(step: ReleaseVersions, target: Release, releases: Release[]): Release {
  if (target.image.source === "factory" || step.talos === target.talos) return { ...target, ...step };
  const minor = minorOf(step.talos);
  const own = releases.find((release) => minorOf(release.talos) === minor);
  if (own) return { ...own, kubernetes: step.kubernetes, cilium: step.cilium };
  throw new UsageError(
    `the upgrade needs images for Talos ${step.talos}; add a release with Talos ${minor} and its extensions to ${stackFileName(sharedStack)}`,
  );
}

/**
 * Keeps the deployed charts, defaults and images in the release of a step. The new ones wait for the last step.
 * @param steps this step, and those before it
 */
export function withWaitingCharts(
  release: Release,
  target: Release,
  { plan, deployed }: { plan: ClusterPlan; deployed: Deployed },
  steps: readonly ReleaseVersions[],
): ClusterRelease {
  const charts = chartsOfStep(plan, storedCharts(deployed), steps);
  const { defaults, imageTags } = withStarted<Partial<Release>>(deployed.release ?? {}, startedIn(deployed), target);
  return { ...release, charts, defaults, imageTags };
}

/** Returns the edits that give a cluster the release of a step, in a copy of the stack files. */
export function changesFor(
  stack: string,
  { ciliumOfRelease: _, ...release }: ClusterRelease,
): Parameters<typeof withChangedStackFiles>[1] {
  const name = `upgrade-of-${stack}`;
  return {
    [sharedStack]: (config) => {
      const shared = config[sharedKey] as { releases: Record<string, unknown> };
      shared.releases[name] = withoutUndefined(release);
    },
    [stack]: (config) => {
      const cluster = config[clusterKey] as { release: string; after?: string; soak?: string };
      cluster.release = name;
      // No other cluster runs the releases in between.
      delete cluster.after;
      delete cluster.soak;
      const cilium = valueAt(cluster, ["addons", "cilium", "chart"]);
      if (isObject(cilium)) cilium.version = release.cilium;
    },
  };
}
