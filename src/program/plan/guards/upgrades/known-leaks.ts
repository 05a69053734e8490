/** Refuses chart and image versions that are known to expose or delete data, or to give access. Pure functions. */
import { isDeepStrictEqual } from "node:util";
import { isByPulumi } from "../../../../addons/delivery/delivery.ts";
import type { Release } from "../../../../config/index.ts";
import type { Decision } from "../../../../model/decisions.ts";
import { knownLeaks } from "../../../charts/advisory-warnings.ts";
import { plannedCharts } from "../../../charts/planned-charts.ts";
import { hasRenderedAddons } from "../../../charts/rendered-addons.ts";
import type { ClusterPlan } from "../../cluster-plan.ts";
import { unlessAccepted } from "../accepted-risks.ts";

export function leakDecisions(plan: ClusterPlan, deployed: object | undefined): Decision[] {
  // Don't ask while the cluster waits for its staging cluster, because the versions it waits for may fix the flaw.
  return deployed && !waitsForRelease(plan) ? decisionsAbout(plan) : [];
}

/** Returns whether the stack files have versions that the plan does not have yet. */
export function waitsForVersions(plan: ClusterPlan): boolean {
  return waitsForRelease(plan) || plannedCharts(plan).some(({ source }) => source === "held");
}

function waitsForRelease({ config, facts, shared }: ClusterPlan): boolean {
  const pinsOf = ({ defaults, charts = {}, imageTags = {} }: Partial<Release> = {}) => [defaults, charts, imageTags];
  return Boolean(config.after) && !isDeepStrictEqual(pinsOf(facts.release), pinsOf(shared.releases[config.release]));
}

/**
 * Returns the risks to fix or accept for the versions that a Git commit deploys. Add-ons that Pulumi installs are left
 * out, because their deployed versions depend on the state.
 */
export function renderedLeakDecisions(plan: ClusterPlan): Decision[] {
  const addons = plan.addons.filter(({ delivery }) => !isByPulumi(delivery));
  return decisionsAbout({ ...plan, addons, managed: hasRenderedAddons(plan) ? plan.managed : [] });
}

/** Describes the versions that `up` would refuse for a deployed cluster. */
export function leakRisks(plan: ClusterPlan): string[] {
  return decisionsAbout(plan).map(({ risk }) => risk);
}

function decisionsAbout(plan: ClusterPlan): Decision[] {
  return knownLeaks(plan).flatMap(({ id, risk, fix }) => unlessAccepted(plan.config, id, risk, fix));
}
