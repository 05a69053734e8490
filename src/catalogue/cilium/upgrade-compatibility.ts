/**
 * Computes Cilium's chart value `upgradeCompatibility`, which keeps an older version's defaults in a minor upgrade.
 * Pure functions.
 * Source: github.com/cilium/cilium: Documentation/operations/upgrade.rst, and the uses of `upgradeCompatibility` in the
 * charts 1.18.17, 1.19.11, 1.20.2, 1.20.4 to 1.20.6 and 1.21.0-pre.5.
 */
import { compareVersions, minorNumber, minorOf } from "../../config/compatibility.ts";

/**
 * Returns the value of `upgradeCompatibility`. Cilium's upgrade guide asks for the version that was first installed.
 * But a Helm release without this value already runs with the defaults of its deployed version, so that version is
 * used: an older one would revert those defaults.
 * @returns undefined until the first minor upgrade
 */
export function compatibilityFor(planned: string, deployed: { version?: string; value?: unknown }): string | undefined {
  if (typeof deployed.value === "string" && deployed.value !== "") return deployed.value;
  const { version = planned } = deployed;
  return minorNumber(version) < minorNumber(planned) ? minorOf(version) : undefined;
}

/**
 * Returns whether this `upgradeCompatibility` makes the chart deploy other settings on Talos than a new installation
 * gets.
 */
export function hasOlderDefaults(version: string, compatibility: string): boolean {
  // The charts before 1.20 and from 1.20.4 on have the defaults of 1.17, because 1.20.4 has taken back the only new
  // default of 1.20, Envoy's xDS mode.
  const isUnchanged = compareVersions(version, "1.20.0") < 0 || /^1\.20\.([4-9]|\d\d)/.test(version);
  return minorNumber(compatibility) < (isUnchanged ? 17 : minorNumber(version));
}

/**
 * Returns whether the chart selects the xDS mode `ads` even with `upgradeCompatibility: 1.20`. That is a change,
 * because the 1.20 charts from 1.20.4 on set no mode.
 */
export function changesXdsMode(version: string, compatibility: string): boolean {
  return minorNumber(version) >= 21 && minorNumber(compatibility) === 20;
}
