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
  /** Whether only the guards of a destroy have run. In other modes, a refused version then blocks every change. */
  destroying: boolean;
  /** Outputs of the stack `shared`, with the cluster's current release while it waits for another cluster. */
  published: SharedFacts;
  canaries?: PlannedCanaries;
  releases?: ReadonlyMap<string, ReleaseOptions>;
  /** Whether the upgrade is paused although the new release changes nothing on the canaries. @default false */
  isReleasePaused?: true;
  /** The check that needs the result of `compose`; undefined if all checks have passed. */
  checkComposed: ComposedCheck | undefined;
  /** Secrets of the stack, by configuration key. */
  secrets: Record<string, pulumi.Output<string>>;
}
