/** The version of Orrery's defaults that a cluster has. Released defaults never change. Pure functions. */
import { type Defaults, defaultsVersions, type ImageName, oldestDefaults } from "../../config/defaults.ts";
import type { ClusterFacts } from "../facts.ts";
import released from "./released.json" with { type: "json" };

export interface DefaultsFacts extends Pick<ClusterFacts, "defaults" | "earlierVersions"> {
  release: Pick<ClusterFacts["release"], "defaults" | "imageTags">;
}

export interface ReleasedVersions {
  /** By add-on, the oldest first. It has several if they depend on Kubernetes or Cilium. */
  charts: Readonly<Record<string, readonly string[]>>;
  images: Readonly<Partial<Record<ImageName, string>>>;
}

/** Defaults that are not released yet have the versions in the source code. */
export const releasedVersions: Readonly<Partial<Record<Defaults, ReleasedVersions>>> = released;

export function defaultsOf({ release, defaults }: DefaultsFacts): Defaults {
  return release.defaults ?? defaults ?? oldestDefaults;
}

export function includesDefaults(defaults: Defaults, since: Defaults): boolean {
  return defaultsVersions.indexOf(defaults) >= defaultsVersions.indexOf(since);
}

/** Returns the facts that a cluster would have if its release named these defaults. */
export function withDefaults<T extends DefaultsFacts>(facts: T, defaults: Defaults): T {
  return { ...facts, release: { ...facts.release, defaults } };
}
