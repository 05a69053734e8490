/** Reasons against a newer version, in addition to the problems that `up` finds in the plan. */

import type { BreakingVersions } from "../../addons/addon.ts";
import { inRange } from "../../addons/charts/version-range.ts";
import { sourceVersion } from "../../addons/versions/default-versions.ts";
import { breaksOf, kubernetesOf, minorsOutside, rangeText } from "../../addons/versions/limits.ts";
import { entryOf, refusedStep } from "../../addons/versions/upgrade-rules.ts";
import { compareVersions, minorOf } from "../../config/compatibility.ts";
import { defaultsOf, includesDefaults } from "../../model/defaults/defaults.ts";
import type { Deployed } from "../../model/facts.ts";
import { errorBehind, observe } from "../../model/observation.ts";
import { stepProblem } from "../../program/plan/guards/upgrades/version-changes.ts";
import { firstRelease } from "../init/templates.ts";
import { runningVersion } from "./running.ts";
import type { VersionSources } from "./sources.ts";
import type { Part } from "./versioned-parts.ts";

/**
 * Checks the upgrade path from the running version. If Git deploys a chart, the state can lack its version, and the
 * stack file counts instead.
 * @param part as the user has written it
 * @param published newer versions
 */
export function stepRefusal(part: Part, version: string, published: string[], deployed?: Deployed): string | undefined {
  if (!deployed?.release) return undefined;
  const { name, chart, facts } = part;
  if (deployed.upgradingTo || deployed.canaries) return `cluster ${part.stack} has not finished its upgrade`;
  const running = runningVersion(part, deployed) ?? part.version;
  if (!chart) return stepProblem(facts.name, name as "talos" | "kubernetes", running, version)?.message;
  // The guard does not know which minor version is the last one before a major version.
  const isSkipped = (other: string): boolean =>
    compareVersions(minorOf(other), running) > 0 && compareVersions(other, minorOf(version)) < 0;
  const [major = 0, minor = 0] = minorOf(running).split(".").map(Number);
  const step = refusedStep(name, running, published.some(isSkipped) ? `${major}.${minor + 2}.0` : version);
  return step && `cluster ${facts.name} runs ${name} ${running}, which ${step.reason}`;
}

/** Checks a version against the rest of its release. */
export function releaseRefusal({ name, chart, facts, version: current }: Part, version: string): string | undefined {
  const { release } = facts;
  if (!chart) {
    const hasImages = name === "talos" && release.image.source === "imager" && release.extensions.length > 0;
    return hasImages
      ? "the images in `extensions` belong to one Talos version; change them together by hand"
      : undefined;
  }
  const addon = entryOf(name);
  if (!addon || name === "cilium" || minorOf(version) === minorOf(current)) return undefined;
  // The catalogue selects an older version for a reason, such as the version of Cilium.
  const usual = sourceVersion(
    addon,
    name === "gateway-api" ? { ...facts, release: { ...release, gatewayApi: firstRelease.gatewayApi } } : facts,
  );
  const newest = sourceVersion(addon, { ...facts, charts: undefined, release: { ...release, ...firstRelease } });
  const isLimited = compareVersions(usual, newest) < 0 && compareVersions(minorOf(version), usual) > 0;
  return isLimited ? `Orrery selects ${minorOf(usual)} for the other versions of cluster ${facts.name}` : undefined;
}

/** Checks a change against the limits that the add-on knows. What the cluster already has does not count. */
export function limitRefusal(before: Part, after: Part): string | undefined {
  const { name, version, kubernetes } = after;
  const addon = after.chart && entryOf(name);
  if (!addon) return undefined;
  const present = breaksOf(addon, before.version, before.addons, before.facts.release);
  // The add-ons can be those of another version, which needs no prevention.
  const isPrevented = ({ preventedSince }: BreakingVersions): boolean =>
    preventedSince !== undefined && includesDefaults(defaultsOf(after.facts), preventedSince);
  const broken = breaksOf(addon, version, after.addons, after.facts.release).find(
    (each) => !present.includes(each) && !isPrevented(each),
  );
  if (broken) return `with ${name} ${version}, ${broken.effect}`;
  const range = kubernetesOf(addon, version);
  const isWorse =
    minorsOutside(kubernetes, range) > minorsOutside(before.kubernetes, kubernetesOf(addon, before.version));
  return range && isWorse ? `${name} ${version} supports Kubernetes ${rangeText(range)}` : undefined;
}

/**
 * Checks a chart against Kubernetes, if one of them changes.
 * @throws Error if the requirement of the chart cannot be read
 */
export async function kubernetesRefusal(
  before: Part,
  after: Part,
  sources: VersionSources,
  project: string,
): Promise<string | undefined> {
  const { name, version, chart, kubernetes } = after;
  const isSameChart = version === before.version;
  if (!chart || (isSameChart && kubernetes === before.kubernetes)) return undefined;
  const isSameMinor = minorOf(kubernetes) === minorOf(before.kubernetes);
  const required = await observe(() => sources.kubeVersion(chart, project));
  // The outage of one repository must not delay a security fix of Kubernetes.
  if (!required.isKnown && !(isSameChart && isSameMinor)) throw errorBehind(required);
  const range = required.isKnown ? required.value : undefined;
  return range && !inRange(kubernetes, range) ? `${name} ${version} needs Kubernetes ${range}` : undefined;
}
