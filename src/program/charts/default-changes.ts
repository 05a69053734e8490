/**
 * Describes what newer defaults (a numbered set of chart and image versions) change in a deployed cluster besides
 * versions, such as a restart of Cilium's agents.
 */
import { isDeepStrictEqual } from "node:util";
import type { AddonPlan } from "../../addons/addon.ts";
import { type DefaultChange, defaultChanges } from "../../model/defaults/changes.ts";
import { defaultsOf, includesDefaults } from "../../model/defaults/defaults.ts";
import type { Deployed } from "../../model/facts.ts";
import type { ClusterPlan } from "../plan/cluster-plan.ts";
import { deployedDefaults } from "./kept-defaults.ts";

export function defaultChangeWarnings({ facts, addons }: ClusterPlan, deployed: Deployed): string[] {
  const before = deployedDefaults(deployed);
  if (!before) return [];
  const isUnchanged = ({ name, values }: AddonPlan): boolean =>
    isDeepStrictEqual(deployed.chartOf?.(name)?.values, JSON.parse(JSON.stringify(values)));
  return Object.values<DefaultChange>(defaultChanges)
    .filter(({ since }) => includesDefaults(defaultsOf(facts), since) && !includesDefaults(before, since))
    .filter((change) => addons.some((addon) => change.addons.includes(addon.name) && !isUnchanged(addon)))
    .map(({ text }) => `with the defaults ${defaultsOf(facts)}, ${text}`);
}
