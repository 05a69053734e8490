import { exampleKey } from "../../../../addons/backup-store.ts";
import { isByPulumi } from "../../../../addons/delivery/delivery.ts";
import { fixedSettingProblems } from "../../../../addons/plan/fixed-settings.ts";
import { clusterKey, locate, type Problem, stackFileName } from "../../../../config/index.ts";
import { hasOtherCni } from "../../../../config/network-plugin.ts";
import type { Effect } from "../../../../model/effects.ts";
import type { DeployedDownstream, KubernetesObject } from "../../../../model/facts.ts";
import { chartIn } from "../../../../program/charts/delivered-addons.ts";
import { imageStepProblems } from "../../../../program/charts/image-steps.ts";
import type { PlannedChart } from "../../../../program/charts/planned-charts.ts";
import { hasRenderedAddons } from "../../../../program/charts/rendered-addons.ts";
import { isSameVersion, type VersionOf, versionsIn } from "../../../../program/charts/stored-charts.ts";
import { chartStepProblems } from "../../../../program/guards/charts/chart-steps.ts";
import { announcedSteps } from "../../../../program/guards/upgrades/upgrade-notes.ts";
import { uninstalledChartProblems } from "../../../../program/plan/guards/network/cni-change.ts";
import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import { exampleKeyProblems } from "../../../backups/guards/example-key.ts";
import { objectsIn } from "../../delivery/rendered-objects.ts";
import { hasClustersInGit } from "../../plan/further-files.ts";
import { type CommitPlan, renderSteps } from "./render-steps.ts";

type Files = Readonly<Record<string, string>>;

/**
 * Returns changes that `up` would refuse, but that an engine applies without it.
 * @param allFiles the earlier files, including those of generated charts
 */
export function harmfulCommitProblems(
  stack: string,
  plan: CommitPlan,
  before: Files,
  after: Files,
  allFiles: readonly unknown[] = [before],
): Problem[] {
  const { config, addons } = plan;
  const objects = (isDownstream: boolean) =>
    Object.entries(before).flatMap(([path, text]) =>
      path.includes("/downstream/") === isDownstream ? objectsIn(text) : [],
    );
  const hasExampleKey = (files: Files) => Object.values(files).some((text) => text.includes(exampleKey));
  const own = objects(false);
  const problems = [
    ...(hasOtherCni(config) && !config.allowNetworkPluginChange ? uninstalledChartProblems(own, addons) : []),
    ...addons.flatMap((addon) =>
      isByPulumi(addon.delivery) ? [] : fixedSettingProblems(addon, { chart: chartIn(own, { addon: addon.name }) }),
    ),
    ...renderSteps().flatMap((each) => each.problems?.(plan, before, after) ?? []),
    ...(hasExampleKey(after) && !hasExampleKey(before) ? exampleKeyProblems(plan) : []),
  ];
  const [rendered, running] = [renderedCharts(before), clustersIn(hasClustersInGit(plan) ? objects(true) : [])];
  const runningOf = (each: PlannedChart): (string | undefined)[] => {
    const { addon, cluster, chart } = each;
    const isRendered = cluster
      ? hasRenderedAddons(plan)
      : addons.some(({ name, delivery }) => name === addon && !isByPulumi(delivery));
    // Only `up` knows whether a version is new if Pulumi applies it.
    const kept = !isRendered || isSameVersion(rendered(each), chart.version) ? chart.version : undefined;
    return [cluster === undefined || running.has(cluster) ? rendered(each) : undefined, kept];
  };
  const steps = chartStepProblems(stack, plan, runningOf, () => allFiles);
  const images = imageStepProblems(plan, [...own, ...objects(true)]);
  return [...locate(problems, stackFileName(stack), clusterKey), ...steps, ...images];
}

/** Returns the steps of a commit that need a preparation or cannot be undone. The state lacks the versions of what only Git manages. */
export function announcedInFiles(plan: ClusterPlan, before: Files): Effect[] {
  const objects = Object.values(before).flatMap(objectsIn);
  return announcedSteps(plan, { objects, charts: versionsIn(objects), downstream: clustersIn(objects) });
}

function clustersIn(objects: readonly KubernetesObject[]): Map<string, DeployedDownstream> {
  return new Map(renderSteps().flatMap((each) => [...(each.clustersIn?.(objects) ?? [])]));
}

export function renderedCharts(files: Files): VersionOf {
  return versionsIn(Object.values(files).flatMap(objectsIn));
}
