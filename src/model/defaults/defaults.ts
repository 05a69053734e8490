/** The version of Orrery's defaults that a cluster has. Released defaults never change. Pure functions. */

import { allDefaults, type Defaults, type ImageName, oldestDefaults } from "../../config/defaults.ts";
import type { ClusterFacts } from "../facts.ts";
import released from "./released.json" with { type: "json" };
import type { VersionRule } from "./version-rule.ts";

export interface DefaultsFacts extends Pick<ClusterFacts, "defaults" | "earlierVersions"> {
  release: Pick<ClusterFacts["release"], "defaults" | "imageTags">;
}

export interface ReleasedVersions {
  /** By the keys of `charts` in a release. */
  charts: Readonly<Record<string, VersionRule>>;
  images: Readonly<Partial<Record<ImageName, string>>>;
  /** Image tags of the autoscaler, by the minor version of Kubernetes. */
  autoscalers: Readonly<Partial<Record<string, string>>>;
}

/** `npm run defaults` writes the file. The defaults `next` have no entry. */
export const releasedVersions: Readonly<Partial<Record<Defaults, ReleasedVersions>>> = released;

/** Returns a cluster's defaults. If its release names none, the cluster keeps those that `keptDefaults` has found. */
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
