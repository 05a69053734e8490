import type { Footprint } from "../../addons/ownership/footprints.ts";
import { featureParts } from "../../features.ts";
import type { Deployed } from "../../model/facts.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import type { InGit, PlatformChange, PlatformPlan } from "./references/deliveries.ts";

/** Tells the guards of owners and of references about the Kubernetes objects that a feature applies. */
export interface GuardedObjects {
  /** Returns what the run creates in the stack's cluster for the first time, which another tool may own. */
  newFootprints?(plan: ClusterPlan, deployed: Pick<Deployed, "resources">): Footprint[];
  /** Returns the add-ons of other clusters before and after the run, to which users' objects may refer. */
  changes?(plan: PlatformPlan, deployed: Deployed, inGit?: InGit): PlatformChange[];
}

export function guardedObjects(): readonly GuardedObjects[] {
  return featureParts("guardedObjects");
}
