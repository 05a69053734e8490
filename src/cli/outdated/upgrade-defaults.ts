/**
 * Upgrades releases to the newest defaults. A chart that cannot get there in one `up` is pinned to its next version.
 */

import { refusedStep, versionGroup } from "../../addons/versions/upgrade-rules.ts";
import { compareVersions, minorOf } from "../../config/compatibility.ts";
import { newestDefaults } from "../../config/defaults.ts";
import type { StackFiles } from "../../config/load.ts";
import { defaultsOf, includesDefaults } from "../../model/defaults/defaults.ts";
import { imageParts, withoutDigest } from "../../model/defaults/images.ts";
import { observe } from "../../model/observation.ts";
import { isSameVersion } from "../../program/charts/stored-charts.ts";
import { limitRefusal, stepRefusal } from "./blockers.ts";
import { newerOf } from "./proposal.ts";
import { byChartKey, inRelease, type Updates, type UsedRelease, usedReleases } from "./releases.ts";
import { runningVersion } from "./running.ts";
import { clusterOf, clustersOf, newProblem, planAll, planIn, type Survey, type Update, withUpdate } from "./survey.ts";
import type { Part } from "./versioned-parts.ts";

/** Returns why `up` would refuse the newest defaults with another version of a part. */
type PlanRefusal = (part: Part, version: string) => string | undefined;

/**
 * @param files with the updates so far
 * @param raisesNamed whether older versions in `charts` are raised too
 */
export async function defaultsUpdates(survey: Survey, files: StackFiles, raisesNamed: boolean): Promise<Updates> {
  const before = planAll(survey, files);
  const [updates, skipped]: [Update[], string[]] = [[], []];
  const releases = usedReleases(survey, before).filter((release) => {
    const own = [...lineOf(release), ...olderTags(release)];
    const obstacle = release.doubt ?? unfinishedUpgrade(release, survey);
    if (!obstacle) updates.push(...own);
    else if (raisesNamed) skipped.push(`release ${release.name} was not changed: ${obstacle}`);
    return !obstacle;
  });
  const raisedFiles = updates.reduce(withUpdate, files);
  const raised = planAll(survey, raisedFiles);
  const after = new Map([...raised.values()].flatMap(({ parts }) => parts).map((part) => [part.id, part]));
  const planRefusal: PlanRefusal = ({ stack, place }, to) =>
    newProblem(raised.get(stack), planIn(survey, stack, withUpdate(raisedFiles, { place, to })));
  for (const parts of byChartKey([...before.values()].flatMap((each) => each.parts))) {
    const [{ origin, facts }] = parts;
    const isRaised = raisesNamed && releases.some((release) => release.name === facts.releaseName);
    // The user can have edited `defaults` by hand, or removed an intermediate version before all clusters ran it.
    const isStuck = (part: Part): boolean =>
      Boolean(stepRefusal(part, part.version, [], survey.deployed.get(part.stack)));
    const isDue =
      origin === "release"
        ? isRaised
        : parts.some((part) => after.get(part.id)?.version !== part.version || (isRaised && isStuck(part)));
    const step = isDue ? await nextStep(parts, after, survey, planRefusal) : undefined;
    updates.push(...(step?.updates ?? []));
    skipped.push(...(step?.skipped ?? []));
  }
  for (const [stack, planned] of updates.length > 0 ? planAll(survey, updates.reduce(withUpdate, files)) : []) {
    const problem = newProblem(before.get(stack), planned);
    if (problem) return { updates: [], skipped: [`the defaults ${newestDefaults} do not fit: ${problem}`] };
  }
  return { updates, skipped };
}

function lineOf({ name, parts }: UsedRelease): Update[] {
  const from = parts
    .map(({ facts }) => defaultsOf(facts))
    .find((defaults) => !includesDefaults(defaults, newestDefaults));
  return from ? [{ place: inRelease(name, "defaults"), from, to: newestDefaults, clusters: clustersOf(parts) }] : [];
}

function olderTags({ name, images }: UsedRelease): Update[] {
  return [...Map.groupBy(images, (image) => image.name)].flatMap(([image, users]) => {
    const from = users[0]?.facts.release.imageTags?.[image];
    const to = imageParts(image, { release: { defaults: newestDefaults } }).tag;
    if (from === undefined || compareVersions(withoutDigest(from), to) >= 0) return [];
    const caveat = withoutDigest(from) === from ? {} : { caveat: "to pin the new tag too, add its digest" };
    return { place: inRelease(name, "imageTags", image), from, to, clusters: clustersOf(users), ...caveat };
  });
}

function unfinishedUpgrade({ parts }: UsedRelease, { deployed }: Survey): string | undefined {
  const part = parts.find(({ stack }) => deployed.get(stack)?.upgradingTo ?? deployed.get(stack)?.canaries);
  return part && `cluster ${part.stack} has not finished its upgrade`;
}

/**
 * Finds the newest version of a chart, up to that of the defaults, that all its clusters can get with one `up`.
 * @param after the parts with the newest defaults
 * @returns undefined if the release need not name another one
 */
async function nextStep(
  parts: [Part, ...Part[]],
  after: ReadonlyMap<string, Part>,
  { deployed, sources }: Survey,
  planRefusal: PlanRefusal,
): Promise<Updates | undefined> {
  const [first] = parts;
  const { name, place, origin } = first;
  // If `up` would refuse the planned version, start from the running one.
  const current = (part: Part): string =>
    (origin !== "release" &&
      stepRefusal(part, part.version, [], deployed.get(part.stack)) &&
      runningVersion(part, deployed.get(part.stack))) ||
    part.version;
  const from = parts.map(current).sort(compareVersions).at(-1) as string;
  const [goal = from] = parts.map(({ newest = from }) => newest).sort(compareVersions);
  const refusal = (version: string): string | undefined =>
    parts
      .map(
        (part) =>
          stepRefusal(part, version, [], deployed.get(part.stack)) ??
          limitRefusal({ ...part, version: current(part) }, { ...(after.get(part.id) ?? part), version }),
      )
      .find(Boolean);
  const isNamed = origin === "release";
  const behind = laggingSteps(parts, from, deployed);
  if (behind.length > 0) return { updates: [], skipped: behind };
  const fits = !refusal(goal);
  if (isNamed ? compareVersions(from, goal) >= 0 : fits) return undefined;
  const update = { place, from, to: goal, clusters: clustersOf(parts) };
  if (fits) return { updates: [update], skipped: [] };

  const published = await observe(() => newerOf({ ...first, version: from }, sources));
  const steps = published.isKnown ? published.value.filter((each) => compareVersions(each, goal) < 0) : [];
  const stepsRefusal = (version: string): string | undefined =>
    refusal(version) ?? parts.map((part) => planRefusal(part, version)).find(Boolean);
  const to = steps.find((version) => !stepsRefusal(version)) ?? from;
  // Report why the next minor version is refused.
  const next = steps.findLast((version) => compareVersions(version, to) > 0 && minorOf(version) !== minorOf(to));
  const reason = stepsRefusal(next ?? goal) ?? refusal(goal);
  const short = `${name} does not get ${goal} yet, because ${reason}`;
  const caveat = to === from ? short : `${short}; deploy this version to all clusters, and run this command again`;
  const unknown = published.isKnown ? [] : [`the next step of ${name} is unknown: ${published.reason}`];
  return isNamed && to === from
    ? { updates: [], skipped: [short, ...unknown] }
    : { updates: [{ ...update, to, caveat }], skipped: unknown };
}

/** One version of the release cannot serve clusters that are several steps apart. @param ahead the newest version among them */
function laggingSteps(parts: readonly Part[], ahead: string, deployed: Survey["deployed"]): string[] {
  const runs = (part: Part): string => runningVersion(part, deployed.get(part.stack)) ?? part.version;
  if (!parts.some((part) => isSameVersion(runs(part), ahead))) return [];
  const lines = parts.flatMap((part) => {
    const [name = part.name] = versionGroup(part.name);
    const { between } = refusedStep(name, runs(part), ahead) ?? {};
    if (!between) return [];
    return `cluster ${clusterOf(part)} runs ${name} ${runs(part)}, and cannot get ${ahead} with one \`up\`; in that cluster, set addons.${name}.chart.version to the newest patch of ${between}, run \`up\`, and remove the line again`;
  });
  return [...new Set(lines)];
}
