import type { AddonPlan, ClusterFacts, Values } from "../../addons/addon.ts";
import { featureParts } from "../../features.ts";
import type { ReleasedVersions } from "../../model/defaults/defaults.ts";
import type { ClusterPlan } from "../plan/cluster-plan.ts";

/** What a feature deploys, for the tools that check the catalogue, document it and record its versions. No run uses it. */
export interface Samples {
  /** Returns the manifests with which it delivers an add-on. */
  manifests?(facts: ClusterFacts, addon: AddonPlan): string[];
  /** Returns the objects that it creates for a plan, in groups that a report names by `entry` and `from`. */
  objects?(plan: ClusterPlan): { entry: string; from: string; objects: readonly object[] }[];
  /** Returns all that it plans for a cluster, which is searched for images that must be published. */
  withImages?(plan: ClusterPlan): { entry: string; objects: unknown };
  /** Returns its rules for Prometheus, with the default schedules. */
  alerts?(): Values[];
  /** Versions that new defaults store, besides those of charts and images. */
  versions?: Omit<ReleasedVersions, "charts" | "images">;
}

export function samplesOfFeatures(): readonly Samples[] {
  return featureParts("samples");
}
