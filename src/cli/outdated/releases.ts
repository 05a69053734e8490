/** Groups the clusters of a site by their releases. Pure functions. */
import { type PlannedImage, plannedImages } from "../../program/charts/planned-images.ts";
import { sharedStack } from "../../program/names.ts";
import type { Planned, Survey, Update } from "./survey.ts";
import type { Part, Place } from "./versioned-parts.ts";

export interface Updates {
  updates: Update[];
  /** Why something was not written. */
  skipped: string[];
}

export interface UsedRelease {
  name: string;
  /** Of all clusters that use it. */
  parts: Part[];
  images: (PlannedImage & Pick<Part, "stack" | "downstream">)[];
  /** Why it is unknown what one of these clusters runs. @default it is known */
  doubt?: string;
}

/** Returns the releases of the clusters that the command names, and of their downstream clusters. */
export function usedReleases({ stacks, unreadable }: Survey, plans: ReadonlyMap<string, Planned>): UsedRelease[] {
  const all = [...plans.values()].flatMap(({ parts }) => parts);
  const images = [...plans].flatMap(([stack, { plan }]) =>
    plan ? plannedImages(plan).map((image) => ({ ...image, stack, downstream: image.cluster })) : [],
  );
  return [...Map.groupBy(all, ({ facts }) => facts.releaseName)].flatMap(([name, parts]) => {
    if (!parts.some(({ stack }) => stacks.includes(stack))) return [];
    // Only the state has the release of a cluster that a program defines.
    const [, doubt] =
      [...unreadable].find(([one]) => !plans.has(one) || parts.some(({ stack }) => stack === one)) ?? [];
    return { name, parts, images: images.filter(({ facts }) => facts.releaseName === name), doubt };
  });
}

export function inRelease(name: string, ...path: string[]): Place {
  return { stack: sharedStack, paths: [["releases", name, ...path]] };
}

/** Groups the charts whose versions belong into `charts` of a release by their keys. */
export function byChartKey(parts: readonly Part[]): [Part, ...Part[]][] {
  const charts = parts.filter(({ place }) => place.stack === sharedStack && place.paths[0]?.[2] === "charts");
  return [...Map.groupBy(charts, ({ place }) => JSON.stringify(place)).values()] as [Part, ...Part[]][];
}
