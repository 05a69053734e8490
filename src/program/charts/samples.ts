import type { AddonPlan, ClusterFacts, Values } from "../../addons/addon.ts";
import type { ClusterConfig, SharedConfig } from "../../config/index.ts";
import { featureParts } from "../../features.ts";
import type { ReleasedVersions } from "../../model/defaults/defaults.ts";
import type { ClusterPlan } from "../plan/cluster-plan.ts";

/**
 * Sample objects of an optional feature of Orrery, for the lab and for the tools that check and document the built-in
 * add-ons. Deployments don't use them.
 */
export interface Samples {
  /** Returns the manifests with which the feature delivers an add-on. */
  manifests?(facts: ClusterFacts, addon: AddonPlan): string[];
  /**
   * Returns the objects that the feature creates for a plan, in groups that a report identifies by `entry` and `from`.
   */
  objects?(plan: ClusterPlan): { entry: string; from: string; objects: readonly object[] }[];
  /** Returns everything that the feature plans for a cluster, so that a tool can find the images to publish. */
  withImages?(plan: ClusterPlan): { entry: string; objects: unknown };
  /** Returns the feature's Prometheus rules, with the default schedules. */
  alerts?(): Values[];
  /** Versions to store in a new set of defaults (Orrery's numbered default versions), besides charts and images. */
  versions?: Omit<ReleasedVersions, "charts" | "images">;
  /** Returns the resource pools that the lab must have on Proxmox VE before the first `up`. */
  resourcePools?(cluster: ClusterConfig, shared: SharedConfig): string[];
  /** Scripts in the feature's pods that the lab really runs, instead of simulating them, by file name. */
  scripts?: Readonly<Record<string, string>>;
}

export function samplesOfFeatures(): readonly Samples[] {
  return featureParts("samples");
}
