import { featureParts } from "../../features.ts";
import type { AddressPlan } from "../../model/facts.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import type { ClusterSummary } from "./stack-summary.ts";

/** The members of `Status` that format a result. They read no cluster. */
export interface StatusText {
  /** Formats the feature's fields of a summary, for the terminal and `report`. A field replaces an earlier feature's. */
  describe?(summary: ClusterSummary): Partial<Description>;
  /** Returns the addresses and VM IDs that the stack file plans for managed clusters, for `status --json`. */
  plannedClusters?(plan: ClusterPlan): PlannedCluster[];
}

export interface Description {
  /** Age and place of the newest etcd snapshot. Empty if it was not read. */
  snapshot: string;
  /** Each PVC and database, with the age of its last backup. */
  data: { name: string; kind: string; text: string; isOk: boolean }[];
  /** Lines about the managed clusters. */
  clusters: string[];
}

export interface PlannedCluster {
  name: string;
  addresses: AddressPlan;
  nodeRange: { first: string; last: string };
  /** First and last ID. @default its machines are not on Proxmox VE */
  vmIds?: [number, number];
}

export function textOfFeatures(): readonly StatusText[] {
  return featureParts("status");
}

export function descriptionOf(summary: ClusterSummary): Description {
  const empty: Description = { snapshot: "", data: [], clusters: [] };
  return Object.assign(empty, ...textOfFeatures().map((part) => part.describe?.(summary)));
}
