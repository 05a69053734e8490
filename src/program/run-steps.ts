/**
 * The steps that an optional feature, such as backups, adds to a run of the program. They are grouped by the five
 * phases in docs/development/design.md.
 */

import type { StackReference } from "@pulumi/pulumi";
import type { NetworkArgs } from "../../components/network/args.ts";
import type { PlatformAddonsArgs } from "../../components/platform-addons/args.ts";
import type { TalosClusterArgs } from "../../components/talos-cluster/args.ts";
import type { TalosCluster } from "../../components/talos-cluster.ts";
import type { DeliveryGuards } from "../addons/delivery/delivery-hooks.ts";
import type { ClusterConfig, StackFiles } from "../config/index.ts";
import { featureParts } from "../features.ts";
import type { AddonRecords } from "../model/addon-records.ts";
import type { Decision } from "../model/decisions.ts";
import type { Deployed } from "../model/facts.ts";
import type { Finding } from "../model/findings.ts";
import type { GuardName } from "../model/guards.ts";
import type { StoredResources } from "../model/stored-resources.ts";
import type { ErasureSteps } from "../operations/nodes/erased-disks.ts";
import type { runningCluster } from "../operations/nodes/running-cluster.ts";
import type { Cause } from "../operations/observed/platform/types.ts";
import type { CheckedPlan } from "./cluster/checked-plan.ts";
import type { Components } from "./cluster/components.ts";
import type { Placement } from "./cluster/placement.ts";
import type { ClusterRun } from "./cluster/run.ts";
import type { CheckContext, GuardContext, PlanGuards, RunKind } from "./guards/guard-context.ts";
import type { Begun, Outputs, ProgramOptions } from "./options.ts";
import type { ClusterPlan, Existing } from "./plan/plan.ts";

type Later<Value> = Value | Promise<Value>;

/** The stack `shared` only has `checkSite`, `begin`, `opened`, `sharedChecked` and `sharedOutputs`. */
export interface RunSteps extends DeliveryGuards, ErasureSteps {
  // 1. Read

  /** Throws if the program must not run in this folder. */
  checkSite?(folder: string): void;
  /** Runs before any resource is registered or read, and returns fields that later steps find in `run` and `plan`. */
  begin?(stack: string, files: StackFiles, options: ProgramOptions): Promise<Begun>;
  /** Runs once the state is read, and before the stack's guards add their transformations. */
  opened?(options: ProgramOptions): void;
  /** Returns a function that says why the cluster must not be destroyed. */
  destroyCheck?(state: StoredResources, config: ClusterConfig | undefined): () => Promise<string | undefined>;
  /**
   * Registers again what the feature has stored in the state, so that the data survives even if the plan is refused.
   */
  keep?(stack: string, run: ClusterRun): Promise<void>;

  // 2. Plan

  /** Examines the first plan of an `up`, and returns the facts with which the cluster must be planned again. */
  replan?(first: ClusterPlan, deployed: Deployed): Promise<Partial<Existing> | undefined>;

  // 3. Check

  /** The feature's safety checks for an `up`, which run in the order of src/model/guards.ts. */
  guards?: PlanGuards;
  /** The names in `guards` that also run in an import. */
  importGuards?: readonly GuardName<"plan">[];
  /**
   * Returns the risks that the user must fix or accept in the stack file, and that only the running cluster reveals. It
   * calls `report` for whatever it could not read.
   */
  decisions?(context: GuardContext, report: (finding: Finding) => void): Promise<Decision[]>;
  /** Returns the plan to build, after the guards have passed. */
  amend?(plan: ClusterPlan, context: CheckContext & { kind: RunKind; reference: StackReference }): Later<ClusterPlan>;

  // 4. Build

  /** Does the work that must precede every change. Tests with mocks skip it. */
  beforeBuild?(plan: CheckedPlan): Promise<void>;
  /** Returns further arguments of `Network`. */
  networkArgs?(plan: CheckedPlan): Partial<NetworkArgs>;
  /** Returns further arguments of `TalosCluster`. */
  clusterArgs?(plan: CheckedPlan): Partial<TalosClusterArgs>;
  /** Returns the settings of each downstream cluster that can't change, which `PlatformAddons` stores in the state. */
  records?(plan: CheckedPlan): AddonRecords["downstream"];
  /** Returns the arguments of `PlatformAddons`, as the feature has changed them. */
  platformArgs?(args: PlatformAddonsArgs, plan: CheckedPlan, talos: TalosCluster): PlatformAddonsArgs;
  /** Returns a function that creates the feature's component. It is called after the core's four components exist. */
  component?(plan: CheckedPlan, components: Components, place: Placement): (() => void) | undefined;

  // 5. Apply

  /** Runs when the engine may begin to change the resources. Tests with mocks skip it. */
  applying?(plan: CheckedPlan, components: Components): void;
  /**
   * Returns the outputs that the feature adds to the cluster's stack. Add their names to src/program/cluster/record.ts.
   */
  outputs?(plan: CheckedPlan, components: Components): Outputs;
  /** Returns why volumes are unusable after the nodes have changed. */
  volumeCauses?(plan: CheckedPlan, cluster: ReturnType<typeof runningCluster>): Later<Cause[]>;

  // The stack `shared`

  /** Runs after the guards have passed. */
  sharedChecked?(begun: Begun): void;
  /**
   * Returns the feature's stack outputs, which must not be secret; undefined for an absent one. A destroy skips this.
   */
  sharedOutputs?(state: StoredResources, files: StackFiles): Promise<Outputs>;
}

export function runSteps(): readonly RunSteps[] {
  return featureParts("run");
}

/** Calls one step of each feature, one at a time, and merges the objects that they return. */
export async function inTurn<Result>(
  step: (feature: RunSteps) => Promise<Result> | undefined,
): Promise<Partial<Result>> {
  const all = {};
  for (const feature of runSteps()) Object.assign(all, await step(feature));
  return all;
}

/** Like {@link inTurn}, for a step that is synchronous. */
export function merged<Result extends object>(step: (feature: RunSteps) => Result | undefined): Partial<Result> {
  return Object.assign({}, ...runSteps().map(step));
}
