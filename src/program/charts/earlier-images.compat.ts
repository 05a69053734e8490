/**
 * Finds the images of Orrery 1.3 and earlier that a cluster still runs. The cluster keeps them, so that updating Orrery
 * changes no version. Only Orrery's own objects are read, because the user's workloads can have the same images.
 */

import { earlierCharts, earlierImages } from "../../addons/versions/earlier-versions.compat.ts";
import type { ClusterConfig } from "../../config/index.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { imageParts } from "../../model/defaults/images.ts";
import { servicesNamespace } from "../../model/downstream-names.ts";
import { type Objects, objectsOfAddon, tagIn, valuesIn } from "./delivered-addons.ts";
import { chartKey } from "./planned-charts.ts";
import { isSameVersion, type VersionOf } from "./stored-charts.ts";

type EarlierImage = keyof typeof earlierImages;

/**
 * Returns the image tags to keep: the tag in `earlierImages` for each image that a cluster still has from Orrery 1.3 or
 * earlier. Each tag is paired with the image's name, or with `<cluster>/<image>` for a downstream cluster.
 * @param objects the Kubernetes objects and Helm releases in the Pulumi state, or in the files rendered for Git
 */
export function earlierImagesIn(config: ClusterConfig, versionOf: VersionOf, objects: Objects): [string, string][] {
  const jobs = objects.filter(({ kind, metadata }) => kind === "CronJob" && metadata?.namespace === servicesNamespace);
  return [undefined, ...Object.keys(config.downstream?.clusters ?? {})].flatMap((cluster) => {
    const objectsOf = (addon: string): Objects => objectsOfAddon(objects, { addon, cluster }, "-objects");
    const values = objectsOfAddon(objects, { addon: "openbao", cluster }, "-values")
      .map(valuesIn)
      .find((each) => valueAt(each, ["server"]));
    const isEarlier: Record<EarlierImage, boolean | undefined> = {
      // The first of three sources that gives true or false decides: the OpenBAO server's Helm values, the add-on
      // `openbao-injector`, and, for the stack's own cluster, the CronJobs that it runs for downstream clusters. The
      // server comes first, because an earlier tag found elsewhere must not downgrade it.
      openbao:
        lacksPatch(values, versionOf({ addon: "openbao", cluster }), ownValues(config, cluster)) ??
        hasEarlierTag("openbao", objectsOf("openbao-injector")) ??
        hasEarlierTag("openbao", cluster === undefined ? jobs : []),
      "postgres-client": hasEarlierTag("postgres-client", objectsOf("powerdns")),
    };
    return Object.entries(earlierImages)
      .filter(([name]) => isEarlier[name as EarlierImage])
      .map(([name, tag]): [string, string] => [chartKey({ addon: name, cluster }), tag]);
  });
}

function ownValues(config: ClusterConfig, cluster: string | undefined): unknown[] {
  const places = cluster === undefined ? [config] : [config.downstream, config.downstream?.clusters[cluster]];
  return places.map((place) => valueAt(place, ["addons", "openbao", "values"]));
}

/**
 * Returns whether OpenBAO's Helm values lack the tag of a patched image, which Orrery has set since 1.4. If they do,
 * OpenBAO was deployed by 1.3 or earlier. Returns undefined if the values can't tell.
 * @param values the deployed Helm values, in which Orrery's and the user's are merged
 * @param own the user's values in the stack file
 */
function lacksPatch(values: unknown, chartVersion: string | undefined, own: readonly unknown[]): boolean | undefined {
  const namesImage = (each: unknown, path: string[]): boolean =>
    ["registry", "repository", "tag"].some((part) => valueAt(each, [...path, part]) !== undefined);
  // Ignore an injector that only the user's values enable, because Orrery has never set a tag for it.
  const hasInjector =
    valueAt(values, ["injector", "enabled"]) && !own.some((each) => valueAt(each, ["injector", "enabled"]));
  const paths = [["server", "image"], ...(hasInjector ? [["injector", "agentImage"]] : [])];
  // Check the first image that the user's values leave alone, because Orrery sets no tag for an image that they name.
  const path = paths.find((candidate) => !own.some((each) => namesImage(each, candidate)));
  if (!values || !path) return undefined;
  if (namesImage(values, path)) return false;
  // `replacedBy` is the chart version that became the default in Orrery 1.4. A missing tag only proves something with
  // that chart, because 1.4 set no tag for other chart versions either.
  return isSameVersion(chartVersion, earlierCharts.openbao?.replacedBy ?? "") || undefined;
}

/** Returns undefined if the objects do not have the image. */
function hasEarlierTag(name: EarlierImage, objects: Objects): boolean | undefined {
  const tag = tagIn(objects, imageParts(name, { release: {} }).repository);
  return tag === undefined ? undefined : tag === earlierImages[name];
}
