import { minorOf } from "../../config/compatibility.ts";
import { newestDefaults } from "../../config/defaults.ts";
import { withDefaults } from "../../model/defaults/defaults.ts";
import type { ClusterFacts, Versioned } from "../addon.ts";
import { listedVersions } from "../charts/value-keys.ts";
import { sourceVersion, versionInDefaults } from "./default-versions.ts";

/**
 * Returns whether an add-on's list of value keys is valid for a chart version. If the catalogue moves to a new patch
 * version, the list is still valid for the version in the newest published defaults (Orrery's numbered sets of chart
 * and image versions).
 */
export function hasListedKeys(addon: Versioned, version: string, facts: ClusterFacts): boolean {
  if (!addon.chart) return true;
  const listed = listedVersions[addon.name] ?? sourceVersion(addon, facts);
  const isReleased = version === versionInDefaults(addon, withDefaults(facts, newestDefaults));
  // The lists still include the keys of the charts in the defaults v2.0, which most sites run.
  const isEarlier = !listedVersions[addon.name] && version === versionInDefaults(addon, withDefaults(facts, "v2.0"));
  return version === listed || isEarlier || (isReleased && minorOf(version) === minorOf(listed));
}
