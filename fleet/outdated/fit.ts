/** Reasons against a newer version, in addition to the problems that `up` finds in the plan. */
import { catalogue } from "../../catalogue/addons/index.ts";
import { inRange } from "../../catalogue/charts/version-range.ts";
import { defaultVersion } from "../../catalogue/versions/chart-version.ts";
import { refusedStep } from "../../catalogue/versions/upgrade-rules.ts";
import { ciliumWarning, compareVersions, minorOf } from "../../config/compatibility.ts";
import type { Deployed } from "../../facts/facts.ts";
import { stepProblem } from "../../stacks/checks/version-changes.ts";
import { firstRelease } from "../init/templates.ts";
import type { Part } from "./parts.ts";
import { runningVersion } from "./running.ts";
import type { VersionSources } from "./sources.ts";

/**
 * Checks the way from the running version. If Git deploys a part, the state can lack it, and the stack file counts instead.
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

/** First versions of charts that need another entry in the catalogue. */
const breakingVersions = new Map([
  ["rook-ceph", { from: "1.20", reason: "its CSI drivers are in a separate chart, which Orrery does not install" }],
]);

/** Checks a version against the rest of its release. */
export function releaseRefusal({ name, chart, facts, version: current }: Part, version: string): string | undefined {
  const { release } = facts;
  if (!chart) {
    const hasImages = name === "talos" && release.image.source === "imager" && release.extensions.length > 0;
    return hasImages
      ? "the images in `extensions` belong to one Talos version; change them together by hand"
      : undefined;
  }
  const breaking = breakingVersions.get(name);
  const isBroken = (each: string): boolean => compareVersions(each, breaking?.from ?? "") >= 0;
  if (breaking && isBroken(version) && !isBroken(current)) return breaking.reason;
  const addon = catalogue().find((each) => each.name === name);
  if (!addon || name === "cilium" || minorOf(version) === minorOf(current)) return undefined;
  // Many charts accept a Kubernetes version that their program does not support. The catalogue has these limits.
  const usual = defaultVersion(
    addon,
    name === "gateway-api" ? { ...facts, release: { ...release, gatewayApi: firstRelease.gatewayApi } } : facts,
  );
  const newest = defaultVersion(addon, { ...facts, charts: undefined, release: { ...release, ...firstRelease } });
  const isLimited = compareVersions(usual, newest) < 0 && compareVersions(minorOf(version), usual) > 0;
  return isLimited ? `Orrery selects ${minorOf(usual)} for the other versions of cluster ${facts.name}` : undefined;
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
  const untested = name === "cilium" ? ciliumWarning(version, kubernetes) : undefined;
  if (untested && !(isSameMinor && ciliumWarning(before.version, kubernetes))) return untested;
  const reading = sources.kubeVersion(chart, project);
  // The outage of one repository must not delay a security fix of Kubernetes.
  const range = await (isSameChart && isSameMinor ? reading.catch(() => undefined) : reading);
  return range && !inRange(kubernetes, range) ? `${name} ${version} needs Kubernetes ${range}` : undefined;
}
