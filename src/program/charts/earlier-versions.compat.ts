/** Finds the default versions of Orrery 1.3 and earlier that a cluster still runs, so that its plan keeps them. */
import { earlierCharts } from "../../addons/versions/earlier-versions.compat.ts";
import { versionGroup } from "../../addons/versions/upgrade-rules.ts";
import { oldestDefaults } from "../../config/defaults.ts";
import type { ClusterConfig } from "../../config/index.ts";
import { defaultsOf } from "../../model/defaults/defaults.ts";
import type { ClusterFacts, Deployed, KubernetesObject } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { deliveredIn } from "../read/delivered.ts";
import { earlierImagesIn } from "./earlier-images.compat.ts";
import { type ChartsPlan, chartKey, plannedCharts } from "./planned-charts.ts";
import { isSameVersion, storedCharts, type VersionOf } from "./stored-charts.ts";

type Earlier = Pick<ClusterFacts, "earlierVersions">;
type Objects = readonly Partial<KubernetesObject>[];

/** Returns the chart versions and image tags to keep. @param objects of a state, or of the files rendered for Git */
export function earlierVersionsIn(config: ClusterConfig, versionOf: VersionOf, objects: Objects): Earlier {
  const charts = [undefined, ...Object.keys(config.downstream?.clusters ?? {})].flatMap((cluster) =>
    Object.entries(earlierCharts).flatMap(([addon, { version }]) => {
      const found = versionGroup(addon).flatMap((each) => versionOf({ addon: each, cluster }) ?? []);
      const runs = found.length > 0 && found.every((each) => isSameVersion(each, version));
      return runs ? [[chartKey({ addon, cluster }), version]] : [];
    }),
  );
  const images = earlierImagesIn(config, versionOf, objects);
  if (charts.length + images.length === 0) return {};
  return { earlierVersions: { charts: Object.fromEntries(charts), images: Object.fromEntries(images) } };
}

/**
 * Gives a new add-on the earlier version that the staging cluster (the setting `after`) still runs, so that production
 * is not ahead of staging.
 * @param running the chart versions that the planned cluster runs
 * @returns undefined if the plan already has the right versions
 */
export async function earlierVersionsOfStaging(
  plan: ChartsPlan,
  running: VersionOf,
  readCluster: (stack: string) => Promise<Deployed>,
): Promise<Earlier | undefined> {
  const { config, facts } = plan;
  const { after } = config;
  if (after === undefined || defaultsOf(facts) !== oldestDefaults) return undefined;
  const added = plannedCharts(plan).filter(
    ({ addon, cluster, source, chart }) =>
      source === "defaults" &&
      earlierCharts[addon]?.replacedBy === chart.version &&
      !versionGroup(addon).some((each) => running({ addon: each, cluster })),
  );
  if (added.length === 0) return undefined;
  // Keep the plan if the staging cluster's state is unreadable: an installation doesn't need that cluster to exist.
  const staging = await observe(() => readCluster(after));
  if (!staging.isKnown) return undefined;
  const { earlierVersions } = earlierVersionsIn(config, storedCharts(staging.value), deliveredIn(staging.value)());
  if (!earlierVersions) return undefined;
  const [charts, images] = [{ ...facts.earlierVersions?.charts }, { ...facts.earlierVersions?.images }];
  for (const each of added) {
    const version = earlierVersions.charts[each.addon];
    if (version) charts[chartKey(each)] = version;
    if (each.addon === "openbao" && earlierVersions.images.openbao)
      images[chartKey(each)] = earlierVersions.images.openbao;
  }
  return { earlierVersions: { charts, images } };
}
