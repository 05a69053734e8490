/** Finds the default versions of Orrery 1.3 and earlier that a cluster still runs. */
import { earlierCharts, earlierImages } from "../../catalogue/versions/earlier-versions.compat.ts";
import { versionGroup } from "../../catalogue/versions/upgrade-rules.ts";
import { type ImageName, oldestDefaults } from "../../config/defaults.ts";
import type { ClusterConfig } from "../../config/index.ts";
import { defaultsOf } from "../../facts/defaults/defaults.ts";
import { imageOf, imageParts } from "../../facts/defaults/images.ts";
import type { ClusterFacts, Deployed, KubernetesObject } from "../../facts/facts.ts";
import { deliveredIn } from "../plan/dns/annotation-prefix.compat.ts";
import { type ChartsPlan, chartKey, plannedCharts } from "./planned-charts.ts";
import { isSameVersion, storedCharts, type VersionOf } from "./stored-charts.ts";

type Earlier = Pick<ClusterFacts, "earlierVersions">;
type Objects = readonly Partial<KubernetesObject>[];

/** @param objects of a state or of rendered files */
export function earlierVersionsIn({ downstream }: ClusterConfig, versionOf: VersionOf, objects: Objects): Earlier {
  const charts = [undefined, ...Object.keys(downstream?.clusters ?? {})].flatMap((cluster) =>
    Object.entries(earlierCharts).flatMap(([addon, { version }]) => {
      const found = versionGroup(addon).flatMap((each) => versionOf({ addon: each, cluster }) ?? []);
      const runs = found.length > 0 && found.every((each) => isSameVersion(each, version));
      return runs ? [[chartKey({ addon, cluster }), version]] : [];
    }),
  );
  const images = earlierImagesIn(objects);
  if (charts.length + images.length === 0) return {};
  return { earlierVersions: { charts: Object.fromEntries(charts), images: Object.fromEntries(images) } };
}

function earlierImagesIn(objects: Objects): [ImageName, string][] {
  const textOf = (list: Objects): string => JSON.stringify(list.map(({ spec, data, values }) => [spec, data, values]));
  const text = textOf(objects);
  const replacing = { release: { defaults: oldestDefaults } };
  // The values of the server named no tag, so it has the image of its chart.
  const server = objects.filter(({ name, metadata }) => /^openbao(-values)?$/.test(metadata?.name ?? String(name)));
  const hasImageOfChart = /raft/.test(textOf(server)) && !textOf(server).includes(imageParts("openbao", replacing).tag);
  return (Object.entries(earlierImages) as [ImageName, string][]).filter(([name, tag]) => {
    if (text.includes(imageOf(name, replacing))) return false;
    return text.includes(`${imageParts(name, replacing).repository}:${tag}`) || (name === "openbao" && hasImageOfChart);
  });
}

/**
 * Gives a new add-on the earlier version that the cluster in `after` still runs, so that production is not ahead of it.
 * @param running the versions of the planned cluster
 * @returns undefined if the plan already has the right versions
 */
export async function earlierVersionsOfStaging(
  plan: ChartsPlan,
  running: VersionOf,
  readCluster: (stack: string) => Promise<Deployed>,
): Promise<Earlier | undefined> {
  const { config, facts } = plan;
  if (config.after === undefined || defaultsOf(facts) !== oldestDefaults) return undefined;
  const added = plannedCharts(plan).filter(
    ({ addon, cluster, source, chart }) =>
      source === "catalogue" &&
      earlierCharts[addon]?.replacedBy === chart.version &&
      !versionGroup(addon).some((each) => running({ addon: each, cluster })),
  );
  if (added.length === 0) return undefined;
  // An installation does not wait for the other cluster, which need not even exist.
  const staging = await readCluster(config.after).catch(() => undefined);
  if (!staging) return undefined;
  const { earlierVersions } = earlierVersionsIn(config, storedCharts(staging), deliveredIn(staging)());
  if (!earlierVersions) return undefined;
  const [charts, images] = [{ ...facts.earlierVersions?.charts }, { ...facts.earlierVersions?.images }];
  for (const each of added) {
    const version = earlierVersions.charts[each.addon];
    if (version) charts[chartKey(each)] = version;
    if (chartKey(each) === "openbao" && earlierVersions.images.openbao) images.openbao = earlierVersions.images.openbao;
  }
  return { earlierVersions: { charts, images } };
}
