/** The plan of a cluster, which a user's program passes to the four components. */
import type * as pulumi from "@pulumi/pulumi";
import type { AddonPlan } from "../catalogue/addon.ts";
import type { ClusterConfig } from "../config/index.ts";
import type { ClusterFacts } from "../facts/facts.ts";
import type { NodeSummary } from "./talos-cluster/node-summary.ts";

export interface ClusterVersions {
  /** Name of the release in the stack `shared`. */
  release: string;
  talos: string;
  kubernetes: string;
  cilium: string;
}

export type AddonSummary = Pick<AddonPlan, "name" | "version" | "delivery">;

/** The cluster that this run deploys. Orrery has already compared it with the state and with the running systems. */
export interface StackPlan {
  /** Name of the cluster, and of each of its components. */
  readonly name: string;
  /** From the outputs of the stack `shared`. While staging postpones an upgrade, these are the deployed versions. */
  readonly versions: Readonly<ClusterVersions>;
  /** Reference to the stack `shared`. */
  readonly shared: pulumi.StackReference;
  /** URL of the Kubernetes API. */
  readonly endpoint: string;
  readonly nodes: readonly Readonly<NodeSummary>[];
  readonly addons: readonly Readonly<AddonSummary>[];
  /** The cluster's settings, with their defaults. */
  readonly settings: Readonly<ClusterConfig>;
}

export interface ComposedArgs {
  /** The argument of the function `compose`. */
  plan: StackPlan;
}

export interface ComposedOptions {
  /** Your own resources that must exist first. For `TalosCluster`, the machines wait for them. @default none */
  dependsOn?: pulumi.Resource | readonly pulumi.Resource[];
}

export function versionsOf({ releaseName, release }: ClusterFacts): ClusterVersions {
  return { release: releaseName, talos: release.talos, kubernetes: release.kubernetes, cilium: release.cilium };
}

export function addonSummaries(addons: readonly AddonPlan[]): AddonSummary[] {
  return addons.map(({ name, version, delivery }) => ({ name, version, delivery }));
}
