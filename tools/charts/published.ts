/** Checks that pinned charts and images can still be downloaded: `npm run charts -- --published`. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isBag } from "../../src/addons/charts/chart-files.ts";
import { download, Unavailable } from "../../src/util/download.ts";
import { getManifest } from "../../src/util/registry.ts";
import { providerManifests } from "./api/definition-sources.ts";
import { readManifests } from "./api/manifests.ts";
import { render } from "./check.ts";
import { imagesIn, manifestUrl } from "./images.ts";
import type { PlannedChart } from "./planned.ts";
import { type Counts, verdict } from "./report.ts";
import { fetchChart } from "./sources.ts";

/** Objects or plans that can name images. */
export interface ImageUser {
  entry: string;
  objects: unknown;
}

/**
 * Downloads and renders each chart, downloads the providers of Cluster API, then requests the manifest of each image.
 * Yields one result for each.
 * @param own users of images other than charts
 * @param helm path of the program
 */
export async function* checkPublished(
  charts: readonly PlannedChart[],
  own: readonly ImageUser[],
  helm: string,
  counts: Counts,
): AsyncGenerator<string> {
  const users = new Map<string, Set<string>>();
  const note = ({ entry, objects }: ImageUser) => {
    for (const image of imagesIn(objects)) users.set(image, (users.get(image) ?? new Set<string>()).add(entry));
  };
  own.forEach(note);
  // An empty project, because a stored archive would hide that its source is gone.
  const project = mkdtempSync(join(tmpdir(), "orrery-charts-"));
  try {
    for (const planned of charts) {
      const { entry, chart, uses } = planned;
      const problems = await problemsOf(async () => {
        const files = await fetchChart(chart, project, "charts");
        return uses.flatMap(({ kubernetes, values }) => {
          const { objects, problems: failures } = render(planned, files, helm, kubernetes, values, []);
          note({ entry, objects });
          return objects.length > 0 ? [] : failures;
        });
      });
      yield verdict(`${entry}: chart ${chart.name} ${chart.version}`, problems, counts);
    }
  } finally {
    rmSync(project, { recursive: true, force: true });
  }
  for (const [url, entry] of providersOf(own)) {
    const problems = await problemsOf(async () => {
      note({ entry, objects: readManifests((await download(url)).toString("utf8")).objects });
      return [];
    });
    yield verdict(`${entry}: manifests ${url}`, problems, counts);
  }
  for (const image of [...users.keys()].sort()) {
    const problems = await problemsOf(() => getManifest(manifestUrl(image)).then(() => []));
    yield verdict(`${[...(users.get(image) ?? [])].join(", ")}: image ${image}`, problems, counts);
  }
}

/** Returns the add-ons by the URLs of the manifests that they make an operator download. */
function providersOf(own: readonly ImageUser[]): Map<string, string> {
  return new Map(
    own.flatMap(({ entry, objects }) =>
      [objects]
        .flat()
        .filter(isBag)
        .flatMap(providerManifests)
        .map((url) => [url, entry] as const),
    ),
  );
}

async function problemsOf(check: () => Promise<string[]>): Promise<string[]> {
  try {
    return [...new Set(await check())];
  } catch (error) {
    if (error instanceof Unavailable) return [error.message];
    throw error;
  }
}
