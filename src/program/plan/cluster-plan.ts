import type { AddonPlan } from "../../addons/plan/addon-plan.ts";
import type { ClusterConfig, SharedConfig } from "../../config/index.ts";
import type { Problem } from "../../config/problems.ts";
import type { Decision } from "../../model/decisions.ts";
import type { ClusterFacts } from "../../model/facts.ts";
import type { ManagedCluster } from "./managed-cluster.ts";

/** The plan of a cluster, as plain values. Each optional feature adds its own fields in its `plan/planning.ts`. */
export interface ClusterPlan {
  facts: ClusterFacts;
  /** In the order of their installation. */
  addons: AddonPlan[];
  /** The other clusters that get add-ons from this stack. @default none */
  managed?: ManagedCluster[];
  config: ClusterConfig;
  shared: SharedConfig;
  /** Warnings about the patches of the nodes. @default none */
  patchWarnings?: string[];
  /** Warnings about the extensions of the nodes. @default none */
  imageWarnings?: string[];
  /** Warnings about host names that cannot be resolved. A new cluster is refused instead. @default none */
  nameWarnings?: string[];
  /** Warnings about add-ons that can already have their data on the system disk. @default none */
  folderWarnings?: string[];
  /** Warnings about keys of `acceptRisks` that match no risk. @default none */
  riskWarnings?: string[];
  /**
   * Harmful settings that aren't refused, because the cluster already has them or its state is unknown. @default none
   */
  tolerated?: (Problem & { onlyWarns?: true })[];
  /** Risks that the stack file neither fixes nor accepts. They block `up`, but not repairs. @default none */
  decisions?: Decision[];
}
