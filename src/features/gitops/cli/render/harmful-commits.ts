import { schematicId, schematicOf } from "../../../../../components/talos-image/schematic.ts";
import { fixedSettingProblems } from "../../../../addons/plan/fixed-settings.ts";
import { exampleKey } from "../../../../catalogue/talos-backup/backup-store.ts";
import { stackFileCommand } from "../../../../config/command-name.ts";
import { hintedStack } from "../../../../config/hint-context.ts";
import { clusterKey, locate, type Problem, problemIf, stackFileName } from "../../../../config/index.ts";
import { hasOtherCni } from "../../../../config/network-plugin.ts";
import type { Effect } from "../../../../model/effects.ts";
import { chartIn } from "../../../../program/charts/delivered-addons.ts";
import { imageStepProblems } from "../../../../program/charts/image-steps.ts";
import type { PlannedChart } from "../../../../program/charts/planned-charts.ts";
import { hasRenderedAddons } from "../../../../program/charts/rendered-addons.ts";
import { isSameVersion, type VersionOf, versionsIn } from "../../../../program/charts/stored-charts.ts";
import { chartStepProblems } from "../../../../program/guards/charts/chart-steps.ts";
import { announcedSteps } from "../../../../program/guards/upgrades/upgrade-notes.ts";
import { exampleKeyProblems } from "../../../../program/plan/guards/hazards.ts";
import { uninstalledChartProblems } from "../../../../program/plan/guards/network/cni-change.ts";
import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import { prunedDriverProblems, renderedDataProblems } from "../../../downstream/guards/fixed-settings.ts";
import { deployedDownstream } from "../../../downstream/resources/deployed.ts";
import { misnamedProblems } from "../../../downstream/resources/misnamed-control-planes.ts";
import { compositionValues } from "../../../downstream/resources/new-machines.ts";
import { uncheckedDeletionProblems } from "../../../downstream/resources/rollout-strategy.ts";
import type { Rendering } from "./recorded-defaults.ts";
import { objectsIn } from "./removed-files.ts";

type Files = Readonly<Record<string, string>>;

/**
 * Returns changes that `up` would refuse, but that an engine applies without it.
 * @param allFiles the earlier files, including those of generated charts
 */
export function harmfulCommitProblems(
  stack: string,
  plan: Pick<ClusterPlan, "facts" | "config" | "shared" | "addons" | "downstream"> & Pick<Rendering, "generated">,
  before: Files,
  after: Files,
  allFiles: readonly unknown[] = [before],
): Problem[] {
  const { facts, config, addons, downstream, generated = [] } = plan;
  const objects = (isDownstream: boolean) =>
    Object.entries(before).flatMap(([path, text]) =>
      path.includes("/downstream/") === isDownstream ? objectsIn(text) : [],
    );
  const hasExampleKey = (files: Files) => Object.values(files).some((text) => text.includes(exampleKey));
  // The list is empty on the first render, although the clusters may already run. All their control planes would look
  // new, so the check of their names is skipped in that case.
  const clusters = downstream?.delivery === "git" ? objects(true) : [];
  const own = objects(false);
  const problems = [
    ...(hasOtherCni(config) && !config.allowNetworkPluginChange ? uninstalledChartProblems(own, addons) : []),
    ...addons.flatMap((addon) =>
      addon.delivery === "direct" ? [] : fixedSettingProblems(addon, { chart: chartIn(own, { addon: addon.name }) }),
    ),
    ...(downstream ? renderedDataProblems(clusters, config, downstream) : []),
    ...(downstream && hasRenderedAddons(plan)
      ? prunedDriverProblems([...objects(true), ...generated], config, downstream)
      : []),
    ...(downstream && clusters.length > 0 ? misnamedProblems(clusters, downstream) : []),
    ...(downstream ? uncheckedDeletionProblems(clusters, downstream) : []),
    ...problemIf(config.rollout.canaries?.length && bringsRelease(facts, before, after), {
      path: "rollout.canaries",
      message: `pauses the release "${facts.releaseName}", but these files would upgrade downstream clusters to it`,
      hint: `remove it, and run ${stackFileCommand(`up ${hintedStack(facts.name)} --push`)}, which finishes the upgrade before it pushes`,
    }),
    ...(hasExampleKey(after) && !hasExampleKey(before) ? exampleKeyProblems(plan) : []),
  ];
  const [rendered, running] = [renderedCharts(before), deployedDownstream(clusters)];
  const runningOf = (each: PlannedChart): (string | undefined)[] => {
    const { addon, cluster, chart } = each;
    const isRendered = cluster
      ? hasRenderedAddons(plan)
      : addons.some(({ name, delivery }) => name === addon && delivery !== "direct");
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
  return announcedSteps(plan, { objects, charts: versionsIn(objects), downstream: deployedDownstream(objects) });
}

export function renderedCharts(files: Files): VersionOf {
  return versionsIn(Object.values(files).flatMap(objectsIn));
}

/** Returns whether an existing file of downstream clusters gets the versions of the release, or refers to it by name. */
function bringsRelease({ release, releaseName }: ClusterPlan["facts"], before: Files, after: Files): boolean {
  // Names of images contain the beginning of the schematic.
  const marks = [release.talos, release.kubernetes, schematicId(schematicOf(release)).slice(0, 12)];
  const hasVersions = (text: string): boolean => marks.every((mark) => text.includes(mark));
  // A `TenantCluster` only names its release. The composition has the versions, next to those of other releases.
  const isComposed = (files: Files): boolean =>
    Object.values(files)
      .flatMap(objectsIn)
      .flatMap((object) => compositionValues(object).releases[releaseName] ?? [])
      .every((versions) => hasVersions(JSON.stringify(versions)));
  const hasRelease = (files: Files, path: string): boolean => {
    const text = files[path] ?? "";
    return hasVersions(text) || (text.includes(`\n  release: ${releaseName}\n`) && isComposed(files));
  };
  return Object.keys(before).some(
    (path) => /\/downstream\/[^/]+\.yaml$/.test(path) && hasRelease(after, path) && !hasRelease(before, path),
  );
}
