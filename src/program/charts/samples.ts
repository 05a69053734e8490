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
  /** Returns the manifests with which it delivers an add-on. */
  manifests?(facts: ClusterFacts, addon: AddonPlan): string[];
  /** Returns the objects that it creates for a plan, in groups that a report identifies by `entry` and `from`. */
  objects?(plan: ClusterPlan): { entry: string; from: string; objects: readonly object[] }[];
  /** Returns all that it plans for a cluster, which is searched for images that must be published. */
  withImages?(plan: ClusterPlan): { entry: string; objects: unknown };
  /** Returns its rules for Prometheus, with the default schedules. */
  alerts?(): Values[];
  /** Versions to store in a new set of defaults (Orrery's numbered default versions), besides charts and images. */
  versions?: Omit<ReleasedVersions, "charts" | "images">;
  /** Returns the resource pools that the lab must have on Proxmox VE before the first `up`. */
  resourcePools?(cluster: ClusterConfig, shared: SharedConfig): string[];
  /** Scripts of its pods that the lab runs instead of imitating them, by the names of their files. */
  scripts?: Readonly<Record<string, string>>;
}

export function samplesOfFeatures(): readonly Samples[] {
  return featureParts("samples");
}
