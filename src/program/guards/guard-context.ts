/** The arguments and results of the guards of a cluster's plan. */
import type { Warning, WarningLog } from "../../model/effects.ts";
import type { SharedFacts } from "../../model/facts.ts";
import type { Finding } from "../../model/findings.ts";
import type { GuardName } from "../../model/guards.ts";
import type { Confirmed, Located } from "../../model/observed.ts";
import type { ForcedReleases } from "../charts/changed-releases.ts";
import type { ClusterRun } from "../cluster/run.ts";
import type { StackInputs } from "../cluster/stack-inputs.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import type { PlannedCanaries } from "./upgrades/canaries.ts";

/** The purpose of a run, which selects its guards. A preview has the kind of the run that it previews. */
export type RunKind = "up" | "import" | "destroy";

export interface CheckContext {
  stack: string;
  plan: ClusterPlan;
  run: ClusterRun;
  isPreview: boolean;
  deployed: Located;
  /** Like `deployed`, with the versions and the Secure Boot status that the nodes report; absent in a destroy. */
  confirmed?: Confirmed;
  guests: StackInputs["guests"];
  owned: StackInputs["owned"];
  published: SharedFacts;
  /** The outputs of the stack `shared`. `published` differs from them while the cluster postpones a new release. */
  available: SharedFacts;
  canaries?: PlannedCanaries;
  /** Why the cluster keeps its current release (its set of versions). */
  heldBecause?: Warning;
  releases?: ForcedReleases;
  warn: WarningLog;
}

/** The context without `warn`, because a guard returns its warnings as findings. */
export type GuardContext = Omit<CheckContext, "warn">;

/**
 * Finishes the checks that depend on whether the user's function `compose` adds resources. Must be called after the
 * function `compose`, and before its resources can change.
 */
export type ComposedCheck = (hasOwnResources: boolean) => Promise<void>;

/** A feature's guards, by name. If the core or another feature uses the same name, their findings form one verdict. */
export type PlanGuards = Partial<Record<GuardName<"plan">, (context: GuardContext) => Finding[] | Promise<Finding[]>>>;
