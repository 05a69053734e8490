/**
 * The steps with which an optional feature, such as backups, reads a Pulumi state and the cluster that it describes.
 */
import { featureParts } from "../../features.ts";
import type { Deployed } from "../../model/facts.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import type { RemainingOptions } from "../../operations/pending-settings/checks.ts";
import type { Remaining } from "../../operations/pending-settings/finding.ts";
import type { Staging } from "../../operations/upgrade/observe-staging.ts";
import type { ClusterPlan } from "../plan/cluster-plan.ts";

/** Every command that opens a state loads these steps, so they should import their API clients on demand. */
export interface Reading {
  /** Returns what the resources and the outputs of a state say about the feature. */
  deployed?: (resources: StoredResources, outputs: Record<string, unknown>) => Partial<Deployed>;
  /** Adds the problems of the feature's clusters to those of a staging cluster, for the add-ons in `changed`. */
  staging?: (staging: Staging, changed: readonly string[]) => Promise<void>;
  /** Returns the settings that are deployed but not in effect in the feature's clusters. Never throws. */
  remaining?: (request: RemainingRequest) => Promise<Remaining[]>;
}

export interface RemainingRequest
  extends Pick<RemainingOptions, "stack" | "cluster" | "vms" | "state" | "configurationOf"> {
  /** Absent if the stack has no valid stack file. */
  plan?: ClusterPlan;
  /** Absent if an `up` has just deployed `plan`. */
  deployed?: Deployed;
}

export function readingOfFeatures(): readonly Reading[] {
  return featureParts("reading");
}
