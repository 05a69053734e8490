/** Lists the images in a plan whose tags Orrery selects itself, instead of a chart. Pure functions. */

import type { AddonPlan } from "../../addons/addon.ts";
import { openbaoOfChart, openbaoPatchOfChart } from "../../addons/versions/earlier-versions.compat.ts";
import { tagPath } from "../../addons/versions/image-values.ts";
import { type ImageName, imageNames } from "../../config/defaults.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { imageParts } from "../../model/defaults/images.ts";
import type { ClusterFacts } from "../../model/facts.ts";
import type { ChartsPlan } from "./planned-charts.ts";

export interface PlannedImage {
  name: ImageName;
  tag: string;
  /**
   * True if the tag is the chart's own default, so that setting it in `imageTags` would change the Helm values.
   * @default false
   */
  isOfChart?: true;
  /** Name of the managed cluster. @default the stack's own cluster */
  cluster?: string;
  facts: ClusterFacts;
}

/** Returns the planned images, except those that the stack file replaces in an add-on's `values`. */
export function plannedImages({ facts, addons, managed = [] }: ChartsPlan): PlannedImage[] {
  const ofManaged = managed.flatMap((each) =>
    imagesIn(each.facts, each.addons).map((image) => ({ ...image, cluster: each.name })),
  );
  const services = managed.map((each) => each.services);
  return [...imagesIn(facts, addons, services), ...ofManaged];
}

function imagesIn(facts: ClusterFacts, addons: readonly AddonPlan[], others?: unknown): PlannedImage[] {
  const text = JSON.stringify([addons.map((each) => [each.values, each.objectsBefore, each.objects]), others]);
  const server = addons.find(({ name }) => name === "openbao");
  const serverTag = valueAt(server?.values, tagPath("openbao"));
  const ofChart = server && !serverTag && openbaoOfChart[server.version];
  const kept = server && openbaoPatchOfChart[server.version];
  return imageNames.flatMap((name): PlannedImage | [] => {
    if (name === "openbao" && ofChart) return { name, tag: ofChart, facts, isOfChart: true };
    if (name === "openbao" && kept && kept === serverTag) return { name, tag: kept, facts };
    const { repository, tag } = imageParts(name, facts);
    const isUsed = text.includes(`${repository}:${tag}"`) || text.includes(`"tag":"${tag}"`);
    return isUsed ? { name, tag, facts } : [];
  });
}
