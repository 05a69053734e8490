/**
 * Finds a cluster's defaults: the numbered set of chart and image versions, such as `v1.5`, that it gets from Orrery.
 * Its release (the Talos and Kubernetes versions that the user has defined) can name them. Released defaults never
 * change. Pure functions.
 */

import { allDefaults, type Defaults, type ImageName, oldestDefaults } from "../../config/defaults.ts";
import type { ClusterFacts } from "../facts.ts";
import released from "./released.json" with { type: "json" };
import type { VersionRule } from "./version-rule.ts";

export interface DefaultsFacts extends Pick<ClusterFacts, "defaults" | "earlierVersions"> {
  release: Pick<ClusterFacts["release"], "defaults" | "imageTags">;
}

export interface ReleasedVersions {
  /** Version rules by chart, with the same keys as the setting `charts` of a release. */
  charts: Readonly<Record<string, VersionRule>>;
  images: Readonly<Partial<Record<ImageName, string>>>;
  /** Image tags of the autoscaler, by the minor version of Kubernetes. */
  autoscalers: Readonly<Partial<Record<string, string>>>;
}

/** `npm run defaults` writes released.json. The unreleased defaults, `next`, have no entry. */
export const releasedVersions: Readonly<Partial<Record<Defaults, ReleasedVersions>>> = released;

/**
 * Returns a cluster's defaults. If its release has no setting `defaults`, the cluster keeps the defaults that it was
 * deployed with, which `keptDefaults` finds.
 */
export function defaultsOf({ release, defaults }: DefaultsFacts): Defaults {
  return release.defaults ?? defaults ?? oldestDefaults;
}

export function releasedRule(chart: string, facts: DefaultsFacts): VersionRule | undefined {
  return releasedVersions[defaultsOf(facts)]?.charts[chart];
}

export function includesDefaults(defaults: Defaults, since: Defaults): boolean {
  return allDefaults.indexOf(defaults) >= allDefaults.indexOf(since);
}

/** Returns the facts that a cluster would have if its release named these defaults. */
export function withDefaults<T extends DefaultsFacts>(facts: T, defaults: Defaults): T {
  return { ...facts, release: { ...facts.release, defaults } };
}
