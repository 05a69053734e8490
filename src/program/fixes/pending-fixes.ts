/**
 * Finds the bug fixes of Orrery (see `fixes.ts`) that a deployed cluster does not have yet. The stack output
 * `orreryFixes` lists those that it has.
 */
import { includesDefaults } from "../../model/defaults/defaults.ts";
import type { Deployed } from "../../model/facts.ts";
import { deployedDefaults } from "../charts/kept-defaults.ts";
import { featureChecks } from "../guards/feature-checks.ts";
import type { ClusterPlan } from "../plan/cluster-plan.ts";
import { fixes } from "./fixes.ts";

/**
 * The stack output after an `up`. It lists all fixes, because an add-on that is enabled later has its fixes already.
 */
export const fixesOutput = { orreryFixes: Object.keys(fixes).sort() };

/** Returns whether a cluster was last deployed without a fix; false before its first successful `up`. */
export function lacksFix(deployed: Deployed, name: string): boolean {
  const [defaults, inDefaults] = [deployedDefaults(deployed), fixes[name]?.inDefaults];
  if (!defaults || (inDefaults && includesDefaults(defaults, inDefaults))) return false;
  return ![deployed.outputs?.().orreryFixes].flat().includes(name);
}

/** Returns the reasons for the fixes that the cluster gets with this plan. */
export function pendingFixes(plan: ClusterPlan, deployed: Deployed): string[] {
  const concerns = (name: string): boolean =>
    fixes[name]?.concerns?.(plan) || featureChecks().some((feature) => feature.fixes?.[name]?.(plan));
  return Object.entries(fixes)
    .flatMap(([name, { text }]) => (lacksFix(deployed, name) && concerns(name) ? text : []))
    .sort();
}
