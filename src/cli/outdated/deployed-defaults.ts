/**
 * `--update deployed` writes the deployed versions that only the states record into the releases. It changes no
 * cluster.
 */
import { earlierCharts } from "../../addons/versions/earlier-versions.compat.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { defaultsOf } from "../../model/defaults/defaults.ts";
import { earlierTag } from "../../model/defaults/images.ts";
import { byChartKey, inRelease, type Updates, type UsedRelease, usedReleases } from "./releases.ts";
import { clusterOf, clustersOf, planAll, type Survey } from "./survey.ts";
import type { Part, Place } from "./versioned-parts.ts";

/** The versions that the clusters of a release have for one of its keys. */
interface Kept {
  place: Place;
  users: (Pick<Part, "stack" | "downstream" | "version"> & { isOfChart?: true })[];
}

export function deployedUpdates(survey: Survey): Updates {
  const result: Updates = { updates: [], skipped: [] };
  for (const release of usedReleases(survey, planAll(survey))) {
    if (release.doubt) result.skipped.push(`release ${release.name} was not changed: ${release.doubt}`);
    for (const { place, users } of release.doubt ? [] : keptIn(release)) {
      if (place.paths.some((path) => valueAt(survey.files.shared, path))) continue;
      const [to = "", other] = new Set(users.map(({ version }) => version));
      const list = [...new Set(users.map((each) => `${clusterOf(each)} has ${each.version}`))].join(", ");
      const reason = `${place.paths[0]?.join(".")} was not written, because ${list}`;
      if (other) result.skipped.push(reason);
      else if (users.some(({ isOfChart }) => isOfChart))
        result.skipped.push(`${reason} from the chart, whose values a tag would change; set it to "${to}" or newer`);
      else result.updates.push({ place, from: to, to, clusters: clustersOf(users) });
    }
  }
  return result;
}

function keptIn({ name, parts, images }: UsedRelease): Kept[] {
  const charts = byChartKey(parts).filter((same) =>
    same.some((part) => part.version === earlierCharts[part.name]?.version && part.version !== part.newest),
  );
  const tags = [...Map.groupBy(images, (image) => image.name)].filter(([image, same]) =>
    same.some(({ facts }) => earlierTag(image, facts)),
  );
  return [
    { place: inRelease(name, "defaults"), users: parts.map((part) => ({ ...part, version: defaultsOf(part.facts) })) },
    ...charts.map((users) => ({ place: users[0].place, users })),
    ...tags.map(([image, same]) => ({
      place: inRelease(name, "imageTags", image),
      users: same.map((each) => ({ ...each, version: each.tag })),
    })),
  ];
}
