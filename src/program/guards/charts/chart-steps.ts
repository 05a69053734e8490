/** Refuses unsupported upgrades and downgrades of running charts, and chart versions that are known not to work. */

import * as pulumi from "@pulumi/pulumi";
import type { AddonPlan } from "../../../addons/addon.ts";
import { inRange } from "../../../addons/charts/version-range.ts";
import { neededDefaults } from "../../../addons/versions/limits.ts";
import { installingAddon } from "../../../addons/versions/providers.ts";
import { entryOf, hasUpgradeRule, refusedStep, versionGroup } from "../../../addons/versions/upgrade-rules.ts";
import { orrery } from "../../../config/command-name.ts";
import { compareVersions } from "../../../config/compatibility.ts";
import { newestDefaults } from "../../../config/defaults.ts";
import {
  ConfigError,
  clusterKey,
  locate,
  type Problem,
  pathOf,
  sharedKey,
  stackFileName,
} from "../../../config/index.ts";
import type { Deployed } from "../../../model/facts.ts";
import { type Finding, finding, isRefusal, refusals, textsOf, warnings } from "../../../model/findings.ts";
import { observe } from "../../../model/observation.ts";
import { types } from "../../../model/resource-types.ts";
import { isPartOf } from "../../../model/urn.ts";
import { inventoryWith } from "../../../operations/observed/owner-inventory.ts";
import { imageStepProblems } from "../../charts/image-steps.ts";
import {
  type ChartsPlan,
  chartKey,
  deliveringObjects,
  managedNamed,
  oneOfEachGroup,
  type PlannedChart,
  plannedCharts,
} from "../../charts/planned-charts.ts";
import { hasRenderedAddons } from "../../charts/rendered-addons.ts";
import {
  type ChartsByCluster,
  isReconfigured,
  observeCharts,
  runningCharts,
  valueDigests,
} from "../../charts/running-charts.ts";
import { changedCharts, finishedCharts, isSameVersion, storedCharts } from "../../charts/stored-charts.ts";
import { sharedStack } from "../../names.ts";
import { deliveredIn } from "../../read/delivered.ts";
import { checkLater } from "../deferred-check.ts";

const holdBack =
  "; if a commit was reverted, restore all of it; to hold another chart back, name its version in `charts`";

/** The versions that a chart can have. After a failed `up`, there are several. */
type Candidates = (string | undefined)[];

/** Returns the deployed objects or files of the stack's own cluster, or of all its downstream clusters. */
type Contents = (isDownstream: boolean) => readonly unknown[];

/**
 * Returns the charts that have upgrade rules. The stack's own Cilium is checked with the cluster's release (its Talos,
 * Kubernetes and Cilium versions) instead.
 */
function guardedCharts(plan: ChartsPlan): PlannedChart[] {
  return plannedCharts(plan).filter(({ addon, cluster }) => hasUpgradeRule(addon) && (cluster || addon !== "cilium"));
}

/** Adds the stack file and the setting that choose the chart's version to a problem. */
function located(stack: string, chart: PlannedChart, problem: Omit<Problem, "path">): Problem[] {
  const ofVersion = { ...problem, value: chart.chart.version };
  return chart.source === "release" || !chart.clusterPath
    ? locate([{ ...ofVersion, path: chart.releasePath }], stackFileName(sharedStack), sharedKey)
    : locate([{ ...ofVersion, path: `${chart.clusterPath}.version` }], stackFileName(stack), clusterKey);
}

/** Returns a problem for each known broken chart version that a cluster would newly get. */
function breakingProblems(
  stack: string,
  plan: ChartsPlan,
  runningOf: (chart: PlannedChart) => Candidates,
  contents: Contents,
): Problem[] {
  return plannedCharts(plan).flatMap((each) =>
    each.breaks.flatMap(({ versions, effect, hint, preventedBy }) => {
      const runs = runningOf(each).some((version) => version && inRange(version, versions));
      const wasPrevented = preventedBy && JSON.stringify(contents(each.cluster !== undefined)).includes(preventedBy);
      if (runs && !wasPrevented) return [];
      return located(stack, each, {
        message: `does not work in cluster ${each.cluster ?? plan.facts.name}: ${effect}`,
        // Don't suggest `allowBreaking` if a deployed object prevents the failure, because the run would delete that
        // object.
        hint: wasPrevented
          ? `${hint}${holdBack}`
          : `${hint}; to deploy it anyway, set ${each.clusterPath}.allowBreaking to true`,
      });
    }),
  );
}

/** Returns the unsupported version changes and the broken versions, each with the stack file to edit. */
export function chartStepProblems(
  stack: string,
  plan: ChartsPlan,
  runningOf: (chart: PlannedChart) => Candidates,
  contents: Contents,
): Problem[] {
  return [...pathProblems(stack, plan, runningOf), ...breakingProblems(stack, plan, runningOf, contents)];
}

function pathProblems(stack: string, plan: ChartsPlan, runningOf: (chart: PlannedChart) => Candidates): Problem[] {
  const refused = guardedCharts(plan).flatMap((each) =>
    runningOf(each).flatMap((from) => {
      if (from === undefined || each.allowFrom.some((version) => isSameVersion(version, from))) return [];
      const step = refusedStep(each.addon, from, each.chart.version);
      return step ? { ...each, ...step, from } : [];
    }),
  );
  return oneOfEachGroup(refused).flatMap((each) => {
    const { addon, cluster = plan.facts.name, from } = each;
    return located(stack, each, {
      message: `cluster ${cluster} has ${addon} ${from}, which ${each.reason}`,
      allowed: each.allowed,
      hint: pathHint(each, from, each.between),
    });
  });
}

/** @param between the minor version to deploy first */
function pathHint(chart: PlannedChart, from: string, between: string | undefined): string {
  const { addon, source, defaults, releaseName, clusterPath = `addons.${installingAddon(addon)}.chart` } = chart;
  const neverRan = `if ${from} has never run, set ${clusterPath}.allowFrom to it`;
  // `defaults` selects a numbered set of chart and image versions. If the running version needs another set, pinning
  // that version alone would be refused too, so the hint names the set.
  const needed = neededDefaults(entryOf(versionGroup(addon)[0] ?? addon) ?? {}, from, defaults);
  if (needed && source !== "cluster") {
    const line = pathOf(["releases", releaseName, "defaults"]);
    const own = source === "release" ? `, and ${chart.releasePath} to ${from}` : "";
    return `to keep ${from}, set ${line} to ${needed}${own} in ${stackFileName(sharedStack)}${holdBack}; ${neverRan}`;
  }
  const setting = chart.clusterPath ? `${clusterPath}.version` : chart.releasePath;
  const way = between ? `first deploy the newest patch of ${between}, or keep ${from}` : `keep ${from}`;
  const isRaise =
    source === "defaults" && defaults === newestDefaults && compareVersions(from, chart.chart.version) < 0;
  const command = isRaise
    ? `run \`${orrery("outdated --update defaults")}\`, which finds the next step; without that, `
    : "";
  return `${command}${way}: set it in ${setting}; ${neverRan}`;
}

/**
 * Returns the versions that this `up` begins to install. They are stored separately, because a killed run doesn't
 * update the Helm releases in the state.
 */
export function startedCharts(plan: ChartsPlan, deployed: Deployed): Record<string, string> | undefined {
  const own = changedCharts(guardedCharts(plan), storedCharts(deployed)).filter(({ cluster }) => !cluster);
  return own.length > 0 ? Object.fromEntries(own.map(({ addon, chart }) => [addon, chart.version])) : undefined;
}

/**
 * Refuses a chart that cannot go from its running version to the planned one. It only asks the cluster if `up` changes
 * a chart. If the cluster doesn't answer, the step must be allowed from every version that the state has for the chart.
 * It also warns if `up` reverts a manual upgrade or rollback.
 */
export async function checkChartSteps(stack: string, plan: ChartsPlan, deployed: Deployed): Promise<Finding[]> {
  const [stored, finished] = [storedCharts(deployed), finishedCharts(deployed)];
  const platform = deployed.resources.outputsOf(types.platformAddons);
  const started = (platform?.startedCharts ?? {}) as Record<string, string>;
  const inState = (each: PlannedChart): Candidates => {
    if (!each.cluster) return stored(each) ? [stored(each), finished(each), started[each.addon]] : [];
    const inGit = hasRenderedAddons(plan) ? each.chart.version : undefined;
    return [deployed.downstream?.has(each.cluster) ? stored(each) : undefined, inGit];
  };
  const planOf = ({ addon, cluster }: PlannedChart): AddonPlan | undefined =>
    (cluster ? managedNamed(plan, cluster) : plan)?.addons.find(({ name }) => name === addon);
  const storedValues = valueDigests(deployed.resources.objects());
  const plannedValues = valueDigests(deliveringObjects(plan));
  const isChanged = (each: PlannedChart): boolean => {
    const addon = planOf(each);
    if (!addon || (each.cluster && !deployed.downstream?.has(each.cluster))) return false;
    // Another tool can have installed a breaking version that this run adopts.
    if (!stored(each)) return !each.cluster && each.breaks.length > 0 && deployed.isBootstrapped === true;
    if (inState(each).some((version) => version && !isSameVersion(version, each.chart.version))) return true;
    return each.cluster ? storedValues(each) !== plannedValues(each) : isReconfigured(addon, deployed);
  };
  const changed = plannedCharts(plan).filter(isChanged);
  const contents: Contents = (isDownstream) => [
    ...deployed.resources.within(isDownstream ? types.downstreamClusters : types.platformAddons),
  ];

  const findingsWith = (running?: ChartsByCluster): Finding[] => {
    const found = (each: PlannedChart) => {
      const charts = running?.get(each.cluster);
      return charts?.isKnown && isChanged(each) ? charts.value(each.addon, planOf(each)?.namespace.name) : undefined;
    };
    const runningOf = (each: PlannedChart): Candidates => {
      const { version, isDeployed } = found(each) ?? {};
      if (!version) return inState(each);
      return isDeployed ? [version] : [version, finished(each)];
    };
    const problems = [
      ...chartStepProblems(stack, plan, runningOf, contents),
      ...imageStepProblems(plan, deliveredIn(deployed)()),
    ];
    if (problems.length > 0) return refusals(new ConfigError(problems).message);
    return changed.flatMap((each) => {
      const { version = "", isDeployed } = found(each) ?? {};
      if (!isDeployed || [...inState(each), each.chart.version].some((known) => isSameVersion(known, version)))
        return [];
      return warnings(
        `add-on ${chartKey(each)}: the cluster runs ${version} instead of ${stored(each)}, and \`up\` replaces it with ${each.chart.version}; to keep it, set ${each.clusterPath}.version to ${version}`,
      );
    });
  };

  if (changed.length === 0) return findingsWith();
  const live = await observeCharts(plan.facts.name, deployed, changed);
  const findings = findingsWith(live);
  const silent = [...live].flatMap(([cluster = plan.facts.name, charts]) =>
    charts.isKnown ? [] : `the versions of ${cluster} are from the state, because it does not answer: ${charts.reason}`,
  );
  if (findings.some(isRefusal)) return refusals(...textsOf(findings, "refusal"), ...silent);
  const unchecked = changed.filter(({ addon, cluster }) => hasUpgradeRule(addon) && !live.get(cluster)?.isKnown);
  // Report the unknown version now. Sveltos delivers the chart whenever the cluster returns, so no later step can check
  // it.
  for (const each of unchecked.filter(({ cluster }) => cluster))
    findings.push(
      finding.unknown(
        `add-on ${chartKey(each)}: the running version is unknown, because ${each.cluster} does not answer`,
      ),
    );
  if (!pulumi.runtime.isDryRun() && unchecked.some(({ cluster }) => !cluster)) {
    checkBeforeUpdate(plan.facts.name, (own) => findingsWith(new Map([...live, ...own])));
  }
  return findings;
}

function checkBeforeUpdate(cluster: string, findingsWith: (running: ChartsByCluster) => Finding[]): void {
  checkLater(cluster, {
    name: "chart-versions",
    event: "beforeUpdate",
    appliesTo: (urn) => isPartOf(urn, types.platformAddons) && urn.includes(types.helmRelease),
    check: async (kubeconfig) => {
      const live = await observe(() =>
        runningCharts(inventoryWith(kubeconfig, "cannot read the versions of the charts")),
      );
      return live.isKnown
        ? findingsWith(new Map([[undefined, live]]))
        : [finding.unknown(`${live.reason}; run \`up\` again when Kubernetes answers`)];
    },
  });
}
