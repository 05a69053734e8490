/**
 * Delays a chart's new version until the staging cluster (the setting `after`) has run it for the time in `soak`.
 * "Release" here means the cluster's entry in `releases` of `Pulumi.shared.yaml`, not a Helm release.
 */

import { isByPulumi } from "../../addons/delivery/delivery.ts";
import { releaseKeys } from "../../addons/versions/named-version.ts";
import { installingAddon } from "../../addons/versions/providers.ts";
import { versionGroup } from "../../addons/versions/upgrade-rules.ts";
import { stackFileName } from "../../config/index.ts";
import type { Warning } from "../../model/effects.ts";
import type { Deployed } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { clusterInState, healthProblem } from "../../operations/observed/deployed-nodes.ts";
import { inventoryOf } from "../../operations/observed/owner-inventory.ts";
import { sharedStack } from "../names.ts";
import { isSameRelease } from "../staging/release-record.ts";
import { describeWait, soakWait, type Wait, waitingFor, waitsFor } from "../staging/soak-time.ts";
import { readStaging } from "../staging/staging-health.ts";
import { type ChartId, type ChartsPlan, chartKey, oneOfEachGroup, plannedCharts } from "./planned-charts.ts";
import { runningCharts } from "./running-charts.ts";
import {
  type ChangedChart,
  changedCharts,
  finishedCharts,
  isSameVersion,
  recordedChanges,
  storedCharts,
  type VersionOf,
} from "./stored-charts.ts";

export interface StagedCharts {
  /** The versions that waiting charts keep, by `chartKey`. @default no chart waits */
  heldCharts?: Record<string, string>;
  warnings: Warning[];
}

/**
 * Returns the chart changes that must wait for the staging cluster in `after`.
 * @param before versions that the plan is compared with
 */
export function stagedChanges(
  plan: ChartsPlan,
  deployed: Deployed,
  before: VersionOf = storedCharts(deployed),
): ChangedChart[] {
  const stored = storedCharts(deployed);
  return changedCharts(plannedCharts(plan), before).filter(
    ({ addon, cluster, chart, source, followsRelease, releaseName }) => {
      if (source === "cluster") return false;
      // Don't hold back a version that an interrupted run has already deployed for a chart of the same group.
      if (versionGroup(addon).some((each) => isSameVersion(stored({ addon: each, cluster }), chart.version)))
        return false;
      if (!followsRelease) return true;
      // While an interrupted upgrade is resumed, only the versions in the release's `charts` wait, because they can
      // have been edited since it began.
      if (deployed.upgradingTo && (source !== "release" || releaseKeys.has(addon))) return false;
      // In a downstream cluster, Cilium and the Gateway API change together with the machines, so they don't wait here.
      // If that cluster has a different release than this one, none of its charts wait.
      return cluster === undefined || (releaseName === plan.facts.releaseName && !releaseKeys.has(addon));
    },
  );
}

/** Returns why each change waits for the staging cluster, from its state alone. `liveCauses` checks its health. */
function chartWaits(
  after: string,
  soak: string,
  predecessor: Deployed,
  nowMs: number,
): (change: ChangedChart) => Wait & { isAbsent?: true } {
  const [stored, finished, recorded] = [
    storedCharts(predecessor),
    finishedCharts(predecessor),
    recordedChanges(predecessor),
  ];
  const clusters = [undefined, ...(predecessor.downstream?.keys() ?? [])];
  return ({ addon, chart: { version } }) => {
    if (!predecessor.release?.since) return { cause: `cluster ${after} is not deployed`, reason: "deployment" };
    const ids = clusters.flatMap((cluster) => versionGroup(addon).map((each): ChartId => ({ addon: each, cluster })));
    const found = ids.filter(stored);
    if (found.length === 0) return { isAbsent: true };
    const running = found.find((id) => {
      const confirmed = id.cluster === undefined ? finished(id) : (recorded.get(chartKey(id))?.version ?? version);
      return isSameVersion(stored(id), version) && isSameVersion(confirmed, version);
    });
    if (!running) return { cause: `cluster ${after} does not run ${version} yet`, reason: "deployment" };
    const { since } = recorded.get(chartKey(running)) ?? predecessor.release;
    return soakWait(`cluster ${after} must run ${version} for ${soak}`, since, soak, nowMs) ?? {};
  };
}

/**
 * Describes the chart changes that depend on the staging cluster, from the two Pulumi states alone. A change without a
 * `reason` no longer has to wait.
 */
export function waitingCharts(
  plan: ChartsPlan,
  deployed: Deployed,
  predecessor: Deployed,
  nowMs: number,
): { change: string; reason?: string }[] {
  const { after, soak } = plan.config;
  if (after === undefined) return [];
  const { release } = plan.facts;
  const ofRelease = isSameRelease(deployed.release, release)
    ? undefined
    : waitingFor(after, soak, release, predecessor.release, nowMs);
  const waitOf = chartWaits(after, soak, predecessor, nowMs);
  return stagedChanges(plan, deployed).map((each) => ({
    change: `${chartKey(each)} ${each.from} -> ${each.chart.version}`,
    reason: ofRelease ?? (describeWait(waitOf(each)) || undefined),
  }));
}

/**
 * Decides which charts keep their version. Only reads the staging cluster if a version changes.
 * @param releaseWait why all charts wait, if the cluster keeps its release
 */
export async function holdCharts(
  { after, soak }: ChartsPlan["config"],
  changes: readonly ChangedChart[],
  readCluster: (stack: string) => Promise<Deployed>,
  releaseWait?: Wait,
): Promise<StagedCharts> {
  if (releaseWait) return staged(changes, () => releaseWait);
  if (after === undefined || changes.length === 0) return { warnings: [] };
  const predecessor = await observe(() => readCluster(after));
  if (!predecessor.isKnown) {
    return staged(
      changes,
      () => ({ cause: `the state of cluster ${after} cannot be read: ${predecessor.reason}`, reason: "unknown" }),
      after,
    );
  }
  const waitOf = chartWaits(after, soak, predecessor.value, Date.now());
  const common = changes.filter((change) => !waitOf(change).isAbsent);
  const isDue = common.some((change) => waitOf(change).cause === undefined);
  const causeOf = isDue ? await liveCauses(after, predecessor.value, common) : undefined;
  const { heldCharts, warnings } = staged(common, (change) => ({ cause: causeOf?.(change), ...waitOf(change) }), after);
  const untried = oneOfEachGroup(changes.filter((change) => !common.includes(change))).map((change) => ({
    text: `add-on ${chartKey(change)} gets ${change.chart.version} although cluster ${after} has not run it, because ${after} does not have the add-on; ${holdHint(change)}`,
  }));
  return { heldCharts, warnings: [...warnings, ...untried] };
}

/**
 * Returns why a change must wait, judging by the running staging cluster. A chart there can have failed, or been rolled
 * back or uninstalled, since that cluster's last `up`.
 */
async function liveCauses(
  after: string,
  predecessor: Deployed,
  changes: readonly ChangedChart[],
): Promise<(change: ChangedChart) => string | undefined> {
  const unhealthy = await healthProblem(after, predecessor);
  if (unhealthy) return () => unhealthy;
  const running = await observe(() => runningCharts(inventoryOf(clusterInState(predecessor, after), 30)));
  if (!running.isKnown) return () => `the charts of cluster ${after} cannot be read: ${running.reason}`;
  const stored = storedCharts(predecessor);
  const causeOf = (addon: string, version: string): string | undefined => {
    // Skip the check if the staging cluster has only run this version in one of its downstream clusters.
    if (!isSameVersion(stored({ addon }), version)) return undefined;
    const found = running.value(addon, predecessor.namespaceOf?.(addon));
    if (!found)
      return isByPulumi(predecessor.chartOf?.(addon)?.delivery) ? `cluster ${after} no longer has ${addon}` : undefined;
    if (!isSameVersion(found.version, version)) return `cluster ${after} runs ${addon} ${found.version}`;
    return found.isDeployed === false ? `Helm has not finished ${addon} ${version} in cluster ${after}` : undefined;
  };
  const problemOf = await readStaging(
    after,
    predecessor,
    changes.flatMap(({ addon }) => versionGroup(installingAddon(addon))),
  );
  return ({ addon, chart }) =>
    versionGroup(addon)
      .map((each) => causeOf(each, chart.version))
      .find(Boolean) ?? problemOf(versionGroup(installingAddon(addon)));
}

/**
 * Holds each chart that must wait at its deployed version, and warns about it.
 * @param after the staging cluster. @default the charts only wait because the cluster keeps its release
 */
function staged(
  changes: readonly ChangedChart[],
  waitOf: (change: ChangedChart) => Wait,
  after?: string,
): StagedCharts {
  const held = changes.filter((change) => waitOf(change).cause !== undefined);
  if (held.length === 0) return { warnings: [] };
  const warnings = oneOfEachGroup(held).map((change): Warning => {
    const { from, chart, clusterPath } = change;
    const now = clusterPath ? `to get it now, set ${clusterPath}.version to ${chart.version}; ` : "";
    const because = (cause = ""): string =>
      `add-on ${chartKey(change)} keeps ${from} instead of ${chart.version}, because ${cause}; ${now}${holdHint(change)}`;
    const wait = waitOf(change);
    const data = after && { waitsFor: waitsFor(wait, { cluster: after, change: "chart", addon: chartKey(change) }) };
    return { text: because(describeWait(wait)), stableText: because(wait.cause), ...data };
  });
  return { heldCharts: Object.fromEntries(held.map((change) => [chartKey(change), change.from])), warnings };
}

/**
 * Returns how to pin the current version. It prefers the cluster's own setting, because a staging cluster that shares
 * the release may be unable to downgrade.
 */
function holdHint({ from, clusterPath, releasePath }: ChangedChart): string {
  const setting = clusterPath ? `${clusterPath}.version` : `${releasePath} in ${stackFileName(sharedStack)}`;
  return `to hold it back, set ${setting} to ${from}`;
}
