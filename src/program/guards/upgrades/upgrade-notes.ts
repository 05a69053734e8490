/**
 * Lists the required preparations and the irreversible steps of an upgrade, so that the user sees them before it
 * begins. Pure functions.
 */
import type { Canaries } from "../../../model/canaries.ts";
import type { Effect } from "../../../model/effects.ts";
import { stepWarnings } from "../../charts/chart-warnings.ts";
import { plannedCharts } from "../../charts/planned-charts.ts";
import type { ClusterPlan } from "../../plan/cluster-plan.ts";
import { type EarlierVersions, irreversibleSteps } from "./irreversible-steps.ts";

export function announcedSteps(plan: ClusterPlan, before: EarlierVersions, canaries?: Canaries): Effect[] {
  return [
    ...stepWarnings(plannedCharts(plan), before.charts).map((text): Effect => ({ kind: "preparation", text })),
    ...irreversibleSteps(plan, before, canaries).map((text): Effect => ({ kind: "irreversible", text })),
  ];
}
