/**
 * The functions with which an optional feature (see src/features) extends the checks of a cluster's plan.
 * `orrery validate` loads this file, so it must not load Pulumi's SDK.
 */
import type { Footprint } from "../../addons/ownership/footprints.ts";
import { featureParts } from "../../features.ts";
import type { Decision } from "../../model/decisions.ts";
import type { Warning } from "../../model/effects.ts";
import type { Deployed, DeployedDownstream, SharedFacts } from "../../model/facts.ts";
import type { Hazard } from "../../model/hazard.ts";
import type { Observation } from "../../model/observation.ts";
import type { Observed } from "../../model/observed.ts";
import type { LiveFacts } from "../../operations/guards/live-facts.ts";
import type { Client } from "../../proxmox/group-access.ts";
import type { UnfinishedVm } from "../../proxmox/leftovers.ts";
import type { Objects } from "../charts/delivered-addons.ts";
import type { ClusterPlan } from "../plan/cluster-plan.ts";
import type { Guest } from "../plan/guards/proxmox/vm-id-conflicts.ts";
import type { InGit, PlatformChange, PlatformPlan } from "./references/deliveries.ts";

/** The facts that a run has found, in addition to the plan. */
export interface Found {
  published: SharedFacts;
  guests: Guest[];
  deployed: Observed;
  unfinished: readonly UnfinishedVm[];
  /**
   * Why the cluster keeps its current versions; undefined if it gets the release that the stack `shared` has published.
   */
  heldBecause: Warning | undefined;
}

/**
 * Finds changes that would harm the running cluster.
 * @param inGit objects that `render` last wrote to Git, if the repository has the earlier settings
 */
export type HazardCheck = (
  plan: ClusterPlan,
  deployed: Deployed,
  live: LiveFacts,
  inGit?: Objects,
) => Promise<Observation<Hazard[]>>;

export interface Checks {
  /** Returns the VM templates that the stack has in addition to its nodes. */
  templates?(plan: ClusterPlan): readonly { name: string; tags: string[]; host: string; storage: string }[];
  /** Returns the versions and images that managed clusters get, by cluster. */
  systems?(plan: ClusterPlan): [cluster: string, system: DeployedDownstream | undefined][];
  /** Returns the storages in which managed clusters create volumes with a token of the stack, each with its hosts. */
  volumeStorages?(plan: ClusterPlan): { storage: string; hosts: string[] }[];
  /** Returns the risks of the feature's tokens and storages that the user must fix or accept. It asks Proxmox VE. */
  storageDecisions?(api: Client, plan: ClusterPlan, warn: (text: string) => void): Promise<Decision[]>;
  /** Returns what the run creates in the stack's cluster for the first time, which another tool may own. */
  newFootprints?(plan: ClusterPlan, deployed: Pick<Deployed, "resources">): Footprint[];
  /** Returns the add-ons of other clusters before and after the run, to which users' objects may refer. */
  platformChanges?(plan: PlatformPlan, deployed: Deployed, inGit?: InGit): PlatformChange[];
  /**
   * The feature's checks for changes whose harm depends on the running cluster, keyed by a description of what they
   * read.
   */
  hazards?: Record<string, HazardCheck>;
  /** The hazard checks that also run before files are written to Git. */
  renderedHazards?: Record<string, HazardCheck>;
  /** Returns the feature's warnings for `preview`, `up` and `validate`, which follow those of the core. */
  warnings?(plan: ClusterPlan, found: Found): (string | Warning)[];
  /**
   * Says whether a correction in a newer Orrery (a "fix") changes the feature's objects, by the fix's key in
   * src/program/fixes/fixes.ts.
   */
  fixes?: Record<string, (plan: ClusterPlan) => boolean>;
}

export function featureChecks(): readonly Checks[] {
  return featureParts("checks");
}
