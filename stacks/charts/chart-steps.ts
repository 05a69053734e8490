/** Refuses versions that a running chart cannot change to. */
import { hasUpgradeRule, refusedStep } from "../../catalogue/versions/upgrade-rules.ts";
import { ConfigError, clusterKey, locate, type Problem, sharedKey, stackFileName } from "../../config/index.ts";
import type { Deployed } from "../../facts/facts.ts";
import { types } from "../../facts/resource-types.ts";
import { clusterInState } from "../../operations/nodes/deployed-nodes.ts";
import { observe } from "../../operations/picture/observation.ts";
import { chartsOf, type Inventory, inventoryOf } from "../../operations/picture/owner-inventory.ts";
import { sharedStack } from "../names.ts";
import { type ChartsPlan, oneOfEachGroup, type PlannedChart, plannedCharts } from "./planned-charts.ts";
import { changedCharts, finishedCharts, isSameVersion, storedCharts } from "./stored-charts.ts";

/** The versions that a chart can have. After a failed `up`, there are several. */
type Candidates = (string | undefined)[];

/** A cluster's own Cilium is checked with its release. */
function guardedCharts(plan: ChartsPlan): PlannedChart[] {
  return plannedCharts(plan).filter(({ addon, cluster }) => hasUpgradeRule(addon) && (cluster || addon !== "cilium"));
}

/** Returns problems with their files. */
export function chartStepProblems(
  stack: string,
  plan: ChartsPlan,
  runningOf: (chart: PlannedChart) => Candidates,
): Problem[] {
  const refused = guardedCharts(plan).flatMap((each) =>
    runningOf(each).flatMap((from) => {
      if (from === undefined || each.allowFrom.some((version) => isSameVersion(version, from))) return [];
      const step = refusedStep(each.addon, from, each.chart.version);
      return step ? { ...each, ...step, from } : [];
    }),
  );
  return oneOfEachGroup(refused).flatMap((each) => {
    const { addon, cluster = plan.facts.name, from, between, clusterPath } = each;
    const setting = `${clusterPath}.version`;
    const way = between ? `first deploy the newest patch of ${between}, or keep ${from}` : `keep ${from}`;
    const problem = {
      value: each.chart.version,
      message: `cluster ${cluster} has ${addon} ${from}, which ${each.reason}`,
      allowed: each.allowed,
      hint: `${way}: set it in ${setting}; if ${from} has never run, set ${clusterPath}.allowFrom to it`,
    };
    return each.source === "release"
      ? locate([{ ...problem, path: each.releasePath }], stackFileName(sharedStack), sharedKey)
      : locate([{ ...problem, path: setting }], stackFileName(stack), clusterKey);
  });
}

/** Returns the versions that this `up` begins to install. A killed run does not store them in their resources. */
export function startedCharts(plan: ChartsPlan, deployed: Deployed): Record<string, string> | undefined {
  const own = changedCharts(guardedCharts(plan), storedCharts(deployed)).filter(({ cluster }) => !cluster);
  return own.length > 0 ? Object.fromEntries(own.map(({ addon, chart }) => [addon, chart.version])) : undefined;
}

/** Only asks the cluster if the state has another version of a guarded chart. Without an answer, each of those counts. */
export async function chartStepRefusal(
  stack: string,
  plan: ChartsPlan,
  deployed: Deployed,
): Promise<string | undefined> {
  const [stored, finished] = [storedCharts(deployed), finishedCharts(deployed)];
  const platform = deployed.resources?.().findLast(({ type }) => type === types.platformAddons);
  const started = (platform?.outputs.startedCharts ?? {}) as Record<string, string>;
  const inState = (each: PlannedChart): Candidates =>
    stored(each) ? [stored(each), finished(each), started[each.addon]] : [];
  const isChanged = (each: PlannedChart): boolean =>
    !each.cluster && inState(each).some((version) => version && !isSameVersion(version, each.chart.version));
  const read = (): Promise<Inventory> =>
    inventoryOf(clusterInState(deployed, plan.facts.name), 30)({ objects: [], records: "current" });
  const live = guardedCharts(plan).some(isChanged) ? await observe(read) : undefined;
  const problems = chartStepProblems(stack, plan, (each) => {
    if (each.cluster) return deployed.downstream?.has(each.cluster) ? [stored(each)] : [];
    if (!live?.isKnown || !isChanged(each)) return inState(each);
    const place = plan.addons.find(({ name }) => name === each.addon)?.namespace.name;
    // Argo CD keeps no records of Helm.
    const requested = live.value.deliverers.flatMap(chartsOf).map((chart) => ({ ...chart, isDeployed: false }));
    const found = [...live.value.releases, ...requested].find(
      ({ name, namespace }) => name === each.addon && namespace === place,
    );
    if (!found?.version) return inState(each);
    return found.isDeployed ? [found.version] : [found.version, finished(each)];
  });
  if (problems.length === 0) return undefined;
  const unknown =
    live && !live.isKnown
      ? `\nthese versions are from the state, because the cluster does not answer: ${live.reason}`
      : "";
  return new ConfigError(problems).message + unknown;
}
