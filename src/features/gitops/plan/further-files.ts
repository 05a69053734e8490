import type { AddonPlan, KubernetesObject } from "../../../addons/addon.ts";
import { featureParts } from "../../../features.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import type { RepositoryFolders } from "../delivery/repository-folders.ts";

/** Further members of `Planning`: what other features put into a cluster's repository, next to its add-ons. */
export interface FurtherFiles {
  /** Returns the objects of each file, by its path. */
  gitManifests?(plan: Partial<ClusterPlan>, repository: Repository): [string, KubernetesObject[]][];
  /** Returns the text of each file of generated charts, by its path. */
  gitCharts?(plan: Partial<ClusterPlan>): Record<string, string>;
  /** Returns whether the files describe the managed clusters themselves, so that Git creates them. */
  hasClustersInGit?(plan: Partial<ClusterPlan>): boolean;
}

interface Repository {
  cluster: string;
  folders: RepositoryFolders;
  addons: readonly AddonPlan[];
  /** Capabilities that other tools provide. */
  provided: readonly string[];
}

export function furtherFiles(): readonly FurtherFiles[] {
  return featureParts("planning");
}

export function hasClustersInGit(plan: Partial<ClusterPlan>): boolean {
  return furtherFiles().some((each) => each.hasClustersInGit?.(plan));
}
