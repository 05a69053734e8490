/** Selects the version of a chart that no stack file names. Pure functions. */
import { compareVersions } from "../../config/compatibility.ts";
import { oldestDefaults } from "../../config/defaults.ts";
import { type DefaultsFacts, defaultsOf, releasedVersions } from "../../facts/defaults/defaults.ts";
import { hasAddonFile } from "../plan/addon-folder.ts";
import { earlierCharts } from "./earlier-versions.compat.ts";

/**
 * Returns the version of a chart in the defaults of a cluster.
 * @param newest the version that the source code selects for that cluster
 */
export function versionInDefaults(name: string, newest: string, facts: DefaultsFacts): string {
  if (hasAddonFile(name)) return newest;
  const defaults = defaultsOf(facts);
  const released = releasedVersions[defaults]?.charts[name];
  const version = released?.findLast((each) => compareVersions(each, newest) <= 0) ?? newest;
  const canKeep = defaults === oldestDefaults && earlierCharts[name]?.replacedBy === version;
  return (canKeep && facts.earlierVersions?.charts[name]) || version;
}
