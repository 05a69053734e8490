import type { AddonPlan } from "../../addons/addon.ts";
import type { ClusterFacts } from "../../model/facts.ts";

/** A cluster that has no stack, and gets its add-ons through the cluster of this stack. */
export interface ManagedCluster {
  name: string;
  /** With the versions of its charts. */
  facts: ClusterFacts;
  /** With placeholders for the values that differ between clusters. */
  addons: readonly AddonPlan[];
}
