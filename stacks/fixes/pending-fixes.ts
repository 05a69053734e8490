/** Finds the fixes that a cluster does not have yet. Its stack output `orreryFixes` records those that it has. */
import { includesDefaults } from "../../model/defaults/defaults.ts";
import type { Deployed } from "../../model/facts.ts";
import { deployedDefaults } from "../charts/kept-defaults.ts";
import type { ClusterPlan } from "../plan/cluster-plan.ts";
import { fixes } from "./fixes.ts";

/** Includes the fixes that do not concern the cluster, because an add-on that it gets later has them from the start. */
export const fixesOutput = { orreryFixes: Object.keys(fixes).sort() };

/** Returns their reasons; none before the first successful `up`. */
export function pendingFixes(plan: ClusterPlan, deployed: Deployed): string[] {
  const defaults = deployedDefaults(deployed);
  if (!defaults) return [];
  const recorded = [deployed.outputs?.().orreryFixes].flat();
  return Object.entries(fixes)
    .filter(
      ([name, { inDefaults }]) => !recorded.includes(name) && !(inDefaults && includesDefaults(defaults, inDefaults)),
    )
    .flatMap(([, { concerns, text }]) => (concerns(plan) ? text : []))
    .sort();
}
