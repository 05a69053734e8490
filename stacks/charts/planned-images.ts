/** Lists the images of Orrery's own choice that a plan contains. Pure functions. */
import type { AddonPlan } from "../../catalogue/addon.ts";
import { type ImageName, imageNames } from "../../config/defaults.ts";
import { imageParts } from "../../facts/defaults/images.ts";
import type { ClusterFacts } from "../../facts/facts.ts";
import type { ChartsPlan } from "./planned-charts.ts";

export interface PlannedImage {
  name: ImageName;
  tag: string;
  /** Name of the downstream cluster. @default the stack's own cluster */
  cluster?: string;
  facts: ClusterFacts;
}

/** Omits an image that the stack file replaces in `values`. */
export function plannedImages({ facts, addons, downstream }: ChartsPlan): PlannedImage[] {
  const ofDownstream = Object.entries(downstream?.addonFacts ?? {}).flatMap(([cluster, own]) =>
    imagesIn(own, downstream?.addons[cluster] ?? []).map((image) => ({ ...image, cluster })),
  );
  return [...imagesIn(facts, addons, downstream?.clusters), ...ofDownstream];
}

function imagesIn(facts: ClusterFacts, addons: readonly AddonPlan[], others?: unknown): PlannedImage[] {
  const text = JSON.stringify([addons.map((each) => [each.values, each.objectsBefore, each.objects]), others]);
  return imageNames.flatMap((name) => {
    const { repository, tag } = imageParts(name, facts);
    const isOfChart = facts.earlierVersions?.images[name] === tag && addons.some((addon) => addon.name === name);
    const isUsed = isOfChart || text.includes(`${repository}:${tag}"`) || text.includes(`"tag":"${tag}"`);
    return isUsed ? { name, tag, facts } : [];
  });
}
