import { minorOf } from "../../config/compatibility.ts";
import { newestDefaults } from "../../config/defaults.ts";
import { withDefaults } from "../../model/defaults/defaults.ts";
import type { ClusterFacts, Versioned } from "../addon.ts";
import { listedVersions } from "../charts/value-keys.ts";
import { sourceVersion, versionInDefaults } from "./default-versions.ts";

/**
 * Returns whether the top-level value keys that value-keys.json lists for an add-on apply to a chart version. They
 * apply to the version that they were read from. They also apply to the version in the newest published defaults
 * (Orrery's numbered sets of chart and image versions), if only the patch number differs.
 */
export function hasListedKeys(addon: Versioned, version: string, facts: ClusterFacts): boolean {
  if (!addon.chart) return true;
  const listed = listedVersions[addon.name] ?? sourceVersion(addon, facts);
  const isReleased = version === versionInDefaults(addon, withDefaults(facts, newestDefaults));
  // The lists still include the keys of the charts in the defaults v2.0, which most sites run.
  const isEarlier = !listedVersions[addon.name] && version === versionInDefaults(addon, withDefaults(facts, "v2.0"));
  return version === listed || isEarlier || (isReleased && minorOf(version) === minorOf(listed));
}
