import type * as pulumi from "@pulumi/pulumi";
import type { ReleaseOptions } from "../../addons/delivery/release-options.ts";
import type { SharedFacts } from "../../model/facts.ts";
import type { Located } from "../../model/observed.ts";
import type { ComposedCheck } from "../guards/guard-context.ts";
import type { PlannedCanaries } from "../guards/upgrades/canaries.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import type { ClusterRun } from "./run.ts";

/** Everything that the components are built from. */
export interface CheckedPlan extends ClusterPlan, ClusterRun {
  deployed: Located;
  /**
   * Whether only the checks for a destroy have run. Outside a destroy, this means that a version was refused, which
   * blocks every change.
   */
  destroying: boolean;
  /** Outputs of the stack `shared`, with the cluster's current release while it waits for another cluster. */
  published: SharedFacts;
  canaries?: PlannedCanaries;
  releases?: ReadonlyMap<string, ReleaseOptions>;
  /**
   * Whether the upgrade is paused although it changes nothing on the canaries, the nodes that go first. @default false
   */
  isReleasePaused?: true;
  /** The check that needs the result of `compose`; undefined if all checks have passed. */
  checkComposed: ComposedCheck | undefined;
  /** Secrets of the stack, by configuration key. */
  secrets: Record<string, pulumi.Output<string>>;
}
