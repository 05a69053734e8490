/**
 * Finds the "open decisions": risks that the user must either fix or accept in the stack file before `up` continues.
 * Pure functions.
 */

import type { StackFiles } from "../../../config/index.ts";
import { type Decision, describeDecisions } from "../../../model/decisions.ts";
import type { MaybeObserved } from "../../../model/observed.ts";
import type { ClusterPlan } from "../cluster-plan.ts";
import { type Finder, planningSteps } from "../planning.ts";
import { sharedImageDecisions } from "./addons/shared-images.ts";
import { hazardDecisions } from "./hazards.ts";
import { exitNodeDecisions } from "./network/exit-nodes.ts";
import type { Guest } from "./proxmox/vm-id-conflicts.ts";
import { cephSelectorDecisions } from "./storage/ceph-selectors.ts";
import { volumeOwnerDecisions } from "./storage/csi-vm-id.ts";
import { leakDecisions } from "./upgrades/known-leaks.ts";

const finders: Finder[] = [
  addonDecisions,
  leakDecisions,
  hazardDecisions,
  sharedImageDecisions,
  volumeOwnerDecisions,
  cephSelectorDecisions,
  exitNodeDecisions,
];

export function openDecisions(
  plan: ClusterPlan,
  deployed: MaybeObserved | undefined,
  guests: readonly Guest[] = [],
  clusters: StackFiles["clusters"] = {},
): Decision[] {
  // The user sees the decisions of the last feature first, and those of the core last.
  const all = [...planningSteps("decisions").toReversed().flat(), ...finders];
  return all.flatMap((find) => find(plan, deployed, guests, clusters));
}

/** Returns the add-ons' decisions without duplicates, which arise if downstream clusters share an add-on's settings. */
function addonDecisions({ addons, managed = [] }: ClusterPlan): Decision[] {
  const all = [...addons, ...managed.flatMap((cluster) => cluster.addons)].flatMap(({ decisions = [] }) => decisions);
  return [...new Map(all.map((decision) => [JSON.stringify(decision), decision])).values()];
}

/** Returns why `up` must not start; empty if nothing is open. */
export function decisionsProblem(stack: string, { decisions = [] }: Pick<ClusterPlan, "decisions"> = {}): string {
  return describeDecisions(stack, decisions);
}
