/** The plan of a cluster, which a user's program passes to the four components. */
import type * as pulumi from "@pulumi/pulumi";
import type { AddonPlan } from "../src/addons/addon.ts";
import type { ClusterConfig } from "../src/config/index.ts";
import type { ClusterFacts } from "../src/model/facts.ts";
import type { NodeSummary } from "./talos-cluster/node-summary.ts";

/** The versions that a cluster gets from its release. */
export interface ClusterVersions {
  /** Name of the release in the stack `shared`. */
  release: string;
  /** Talos version, such as `v1.14.1`. */
  talos: string;
  /** Kubernetes version, such as `1.36.8`. */
  kubernetes: string;
  /** Version of the Cilium chart. */
  cilium: string;
}

/** An add-on of a cluster. */
export interface AddonSummary {
  /** Its key under `addons` in the stack file. */
  name: string;
  /** Chart version; empty if the add-on has no chart. */
  version: string;
  /** The tool that applies it; `direct` is Pulumi itself. */
  delivery: AddonPlan["delivery"];
}

/**
 * The argument `plan` of `compose`: a read-only description of the cluster that this run deploys. Orrery has already
 * checked it against the state and the running systems.
 */
export interface StackPlan {
  /** Name of the cluster, and of each of its components. */
  readonly name: string;
  /** Versions from the `shared` stack. While an upgrade waits for a staging cluster, these are the deployed versions. */
  readonly versions: Readonly<ClusterVersions>;
  /** Reference to the `shared` stack, whose outputs `releases` and `images` have the versions and the boot images. */
  readonly shared: pulumi.StackReference;
  /** URL of the Kubernetes API. */
  readonly endpoint: string;
  /** Names, roles, hosts and addresses of the nodes. */
  readonly nodes: readonly Readonly<NodeSummary>[];
  /** The add-ons, in installation order. */
  readonly addons: readonly Readonly<AddonSummary>[];
  /** The `orrery:cluster` settings from the stack file, with defaults filled in. Edit that file to change them. */
  readonly settings: Readonly<ClusterConfig>;
}

export interface ComposedArgs {
  /** The plan that `compose` received, unchanged. To write the settings in code, use `Cluster` instead. */
  plan: StackPlan;
}

export function versionsOf({ releaseName, release }: ClusterFacts): ClusterVersions {
  return { release: releaseName, talos: release.talos, kubernetes: release.kubernetes, cilium: release.cilium };
}

export function addonSummaries(addons: readonly AddonPlan[]): AddonSummary[] {
  return addons.map(({ name, version, delivery }) => ({ name, version, delivery }));
}
