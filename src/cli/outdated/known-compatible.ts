/**
 * Distinguishes versions that are known to be compatible from those that only have no known incompatibility. Pure
 * functions.
 */

import { sourceVersion } from "../../addons/versions/default-versions.ts";
import { helperNamed } from "../../addons/versions/helper-charts.ts";
import { kubernetesOf, minorsOutside, rangeText } from "../../addons/versions/limits.ts";
import { providerNamed } from "../../addons/versions/providers.ts";
import { entryOf, versionGroup } from "../../addons/versions/upgrade-rules.ts";
import { compareVersions, minorOf, minorsAhead } from "../../config/compatibility.ts";
import { firstRelease } from "../init/templates.ts";
import type { Part } from "./versioned-parts.ts";

/**
 * Returns what Orrery does not know about a version; undefined if it is known to fit.
 * @param others all parts of its stack
 */
export function caveatOf(part: Part, others: readonly Part[]): string | undefined {
  const { name, version, chart, downstream } = part;
  if (chart) return chartCaveat(part);
  if (name === "talos") return minorsAhead(version) > 0 ? `${version} is newer than Orrery knows` : undefined;
  const limiting = others.filter(
    (other) => other.downstream === downstream && other.chart && entryOf(other.name)?.kubernetes && chartCaveat(other),
  );
  const names = limiting.map((other) => `${other.name} ${other.version}`).join(", ");
  return names ? `${version} is not known to work with ${names}` : undefined;
}

/** All patch releases of a tested minor version count as tested. */
function chartCaveat({ name, version, kubernetes, facts }: Part): string | undefined {
  const [first = name] = versionGroup(name);
  const chart = (helperNamed(name) ?? providerNamed(name))?.chart;
  const addon = chart ? { chart, kubernetes: undefined } : entryOf(first);
  if (!addon) return "Orrery does not know this chart";
  const range = kubernetesOf(addon, version);
  if (range) {
    return minorsOutside(kubernetes, range) > 0 ? `${version} supports Kubernetes ${rangeText(range)}` : undefined;
  }
  const usual = { ...facts, charts: undefined, heldCharts: undefined };
  const newest = sourceVersion(addon, { ...usual, release: { ...facts.release, ...firstRelease } });
  const step = compareVersions(minorOf(version), minorOf(newest));
  if (step > 0) return `${version} is newer than Orrery knows`;
  const isTested = step === 0 || ("isTested" in addon && addon.isTested?.(version));
  return isTested ? undefined : `Orrery has not tested ${version}`;
}
