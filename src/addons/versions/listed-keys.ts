import { minorOf } from "../../config/compatibility.ts";
import { newestDefaults } from "../../config/defaults.ts";
import { withDefaults } from "../../model/defaults/defaults.ts";
import type { ClusterFacts, Versioned } from "../addon.ts";
import { listedVersions } from "../charts/value-keys.ts";
import { sourceVersion, versionInDefaults } from "./default-versions.ts";

/** Returns whether an add-on's list of values applies to a version. After a patch in the source, it still applies to the released one. */
export function hasListedKeys(addon: Versioned, version: string, facts: ClusterFacts): boolean {
  if (!addon.chart) return true;
  const listed = listedVersions[addon.name] ?? sourceVersion(addon, facts);
  const isReleased = version === versionInDefaults(addon, withDefaults(facts, newestDefaults));
  // The lists keep the keys of these charts, which most sites run.
  const isEarlier = !listedVersions[addon.name] && version === versionInDefaults(addon, withDefaults(facts, "v2.0"));
  return version === listed || isEarlier || (isReleased && minorOf(version) === minorOf(listed));
}
