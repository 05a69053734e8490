/**
 * Reads the version of a chart from a cluster's defaults, one of Orrery's numbered sets of chart and image versions.
 * Pure functions.
 */

import { gatewayApiVersion } from "../../catalogue/gateway-api/version.ts";
import { releasedRule } from "../../model/defaults/defaults.ts";
import { type Addon, type ClusterFacts, chartVersionBy, type Versioned } from "../addon.ts";

/** Returns the version in the source code of an add-on; empty if it has no chart. */
export function sourceVersion({ chart }: Pick<Addon, "chart">, facts: ClusterFacts): string {
  return typeof chart?.version === "function" ? chart.version(facts) : (chart?.version ?? "");
}

/**
 * Returns the version in the cluster's defaults. Published defaults are frozen, so the add-on's source code only
 * decides if they have no rule for it.
 */
export function versionInDefaults(addon: Versioned, facts: ClusterFacts): string {
  const rule = releasedRule(addon.name, facts);
  return rule ? chartVersionBy(rule, gatewayApiVersion)(facts) : sourceVersion(addon, facts);
}
