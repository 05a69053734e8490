/** Checks the catalogue against its charts: `npm run charts`. */

import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import type { Chart } from "../../src/addons/addon.ts";
import type { Bag, ChartFiles } from "../../src/addons/charts/chart-files.ts";
import { catalogue } from "../../src/catalogue/index.ts";
import { newestDefaults } from "../../src/config/defaults.ts";
import { images } from "../../src/model/defaults/images.ts";
import { samplesOfFeatures } from "../../src/program/charts/samples.ts";
import { Unavailable } from "../../src/util/download.ts";
import { fetchDefinitions, fetchOpenApi, readDefinitions, readOpenApi, readRelease } from "./api/api-sources.ts";
import { checkObjects, type ObjectSet } from "./api/check-objects.ts";
import { definitionUrls } from "./api/definition-sources.ts";
import type { OpenApi } from "./api/openapi.ts";
import { checkChart, topLevelKeys } from "./check.ts";
import { entryObjects, featureObjects } from "./own-objects.ts";
import { casesOf, entriesOf, monitoredCases, type PlannedChart, plannedCharts } from "./planned.ts";
import { checkPrograms } from "./programs/check-programs.ts";
import { checkProviders, type ReadManifests } from "./providers.ts";
import { checkPublished, type ImageUser } from "./published.ts";
import { type Counts, chartText, objectsText, unavailableText, verdict } from "./report.ts";
import {
  clusterWithServices,
  named,
  olderReleases,
  otherClusters,
  plannedClusters,
  platformExample,
  variedDownstream,
} from "./sample-clusters.ts";
import { ChartFolder, fetchChart } from "./sources.ts";

const help = `Checks the values of the catalogue against the charts, and all objects against the Kubernetes API.

Usage
  npm run charts [-- add-ons...] [options]

Downloads every chart at its pinned version and renders it for every cluster of this repository with helm, which must be on the PATH.
The check fails for values that a chart does not support, for unsupported Kubernetes versions, and for objects that the Kubernetes
API would reject, including unknown fields. It also checks the manifests that the Cluster API operator downloads.

Options
  --write           update the lists of the charts' top-level values in src/addons/charts/value-keys.json
  --from <folder>   use charts and API descriptions in a folder instead of downloading them
  --published       only check that every chart, every provider of Cluster API and every image can be downloaded
  --help            show this text

Exit code: 0 if all checks passed, 1 if a check failed, 2 if a download failed`;

const root = resolve(import.meta.dirname, "../..");
/** Relative to the project, and listed in `.gitignore`. */
const cacheFolder = ".orrery/charts";
const cache = join(root, cacheFolder);
const valueKeysFile = join(root, "src/addons/charts/value-keys.json");

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    options: {
      from: { type: "string" },
      write: { type: "boolean" },
      published: { type: "boolean" },
      help: { type: "boolean" },
    },
    allowPositionals: true,
  });
  if (values.help) {
    console.log(help);
    return 0;
  }
  if (values.published && (values.write || values.from !== undefined)) {
    throw new Error("--published cannot be combined with --from or --write");
  }
  const known = catalogue().map(({ name }) => name);
  const unknownAddon = positionals.find((name) => !known.includes(name));
  if (unknownAddon) throw new Error(`unknown add-on "${unknownAddon}"; available: ${known.join(", ")}`);
  const folder = values.from === undefined ? undefined : resolve(values.from);
  if (folder !== undefined && !existsSync(folder)) throw new Error(`folder ${folder} does not exist`);
  const plans = plannedClusters(root);
  const cases = casesOf(plans, entriesOf(positionals), otherClusters(root));
  const versioned = entriesOf(positionals).filter(({ chart }) => typeof chart?.version === "function");
  if (values.published) {
    cases.push(...casesOf([], versioned, olderReleases()));
    cases.push(...casesOf(plannedClusters(root, newestDefaults), entriesOf(positionals)));
  } else {
    cases.push(...casesOf([], versioned, olderReleases().slice(-1)));
    cases.push(...monitoredCases(plans, entriesOf(positionals)));
  }
  const whole = positionals.length === 0;
  const makers = whole ? [...named(plans), ...variedDownstream(root)] : [];
  const charts = plannedCharts(cases, makers);
  const counts: Counts = { passed: 0, failed: 0, unavailable: 0 };
  const present = folder === undefined ? undefined : new ChartFolder(folder);
  const read: ReadChart = async (chart) => present?.take(chart) ?? fetchChart(chart, root, cacheFolder);
  if (values.write) {
    await writeValueKeys(charts, read);
    return 0;
  }
  const own = [...entryObjects(cases), ...featureObjects(makers)];
  if (values.published) {
    // Only this example has the jobs that provide services to downstream clusters, and the one that calls a monitor.
    const example = whole ? platformExample() : undefined;
    const services = example
      ? [
          ...samplesOfFeatures().flatMap(({ withImages }) => withImages?.(example) ?? []),
          { entry: "talos-backup", objects: example.addons.find(({ name }) => name === "talos-backup")?.objects },
          { entry: "imageTags", objects: Object.values(images) },
        ]
      : [];
    await printPublished(charts, [...own, ...services], counts);
  } else {
    const rendered = await checkCharts(charts, read, counts);
    const manifests = async (url: string) => (folder ? readRelease(folder, url) : fetchDefinitions(cache, url));
    const installed = await checkOperators(charts, [...rendered, ...own], manifests, counts);
    const sets = [...rendered, ...own, ...installed];
    console.log(verdict("known behavior of programs", checkPrograms(sets, cases, clusterWithServices()), counts));
    await checkAll(sets, charts, folder, counts);
  }
  console.log(`\n${counts.passed} passed, ${counts.failed} failed, ${counts.unavailable} unavailable`);
  return counts.failed > 0 ? 1 : counts.unavailable > 0 ? 2 : 0;
}

type ReadChart = (chart: Chart) => Promise<ChartFiles>;

async function writeValueKeys(charts: PlannedChart[], read: ReadChart): Promise<void> {
  const lists: Record<string, string> = JSON.parse(readFileSync(valueKeysFile, "utf8"));
  for (const planned of charts) {
    const files = await read(planned.chart);
    // An add-on can have several chart versions; the list has the keys of all of them.
    const valueKeys = lists[planned.entry]?.split(" ");
    lists[planned.entry] = topLevelKeys(files, { ...planned, valueKeys }).join(" ");
  }
  const sorted = Object.entries(lists).sort(([one], [other]) => (one < other ? -1 : 1));
  writeFileSync(valueKeysFile, `${JSON.stringify(Object.fromEntries(sorted), undefined, 2)}\n`);
}

async function printPublished(charts: PlannedChart[], own: ImageUser[], counts: Counts): Promise<void> {
  const helm = onPath("helm");
  if (!helm) throw new Error("--published needs helm on the PATH to find the images of charts");
  for await (const text of checkPublished(charts, own, helm, counts)) console.log(text);
}

async function checkCharts(charts: PlannedChart[], read: ReadChart, counts: Counts): Promise<ObjectSet[]> {
  const helm = onPath("helm");
  if (!helm) console.log(unavailableText("helm", "not found on the PATH: charts are not rendered", counts));
  const rendered: ObjectSet[] = [];
  for (const planned of charts) {
    const checked = await resultOrReason(async () => checkChart(planned, await read(planned.chart), helm));
    if (typeof checked !== "string") rendered.push(...checked.rendered);
    console.log(chartText(planned, checked, counts));
  }
  return rendered;
}

/** Returns the objects that the operators of charts install. */
async function checkOperators(
  charts: PlannedChart[],
  sets: ObjectSet[],
  read: ReadManifests,
  counts: Counts,
): Promise<ObjectSet[]> {
  const installed: ObjectSet[] = [];
  for (const planned of charts) {
    const title = `${planned.entry}: manifests of its providers`;
    const checked = await resultOrReason(() => checkProviders(planned, sets, read));
    if (typeof checked === "string") console.log(unavailableText(title, checked, counts));
    else if (checked.installed.length > 0) {
      console.log(verdict(title, checked.problems, counts));
      installed.push(...checked.installed);
    }
  }
  return installed;
}

async function checkAll(
  sets: ObjectSet[],
  charts: PlannedChart[],
  folder: string | undefined,
  counts: Counts,
): Promise<void> {
  const openApis = new Map<string, OpenApi>();
  for (const version of [...new Set(sets.map(({ kubernetes }) => kubernetes))].sort()) {
    const openApi = await resultOrReason(() => (folder ? readOpenApi(folder, version) : fetchOpenApi(cache, version)));
    if (typeof openApi !== "string") openApis.set(version, openApi);
    else console.log(unavailableText(`Kubernetes ${version}`, openApi, counts));
  }
  const definitions = folder ? readDefinitions(folder) : await fetchedDefinitions(sets, charts, counts);
  if (openApis.size === 0) return;
  console.log(`\n${objectsText(checkObjects(sets, openApis, definitions), [...openApis.keys()], counts)}`);
}

/** Downloads the definitions that no chart contains. */
async function fetchedDefinitions(sets: ObjectSet[], charts: PlannedChart[], counts: Counts): Promise<Bag[]> {
  const found: Bag[] = [];
  for (const url of definitionUrls(sets, charts)) {
    const objects = await resultOrReason(() => fetchDefinitions(cache, url));
    if (typeof objects !== "string") found.push(...objects);
    else console.log(unavailableText("definitions of custom resources", objects, counts));
  }
  return found;
}

/** Returns the result, or the reason why something is not available. */
async function resultOrReason<T>(work: () => T | Promise<T>): Promise<T | string> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof Unavailable) return error.message;
    throw error;
  }
}

function onPath(program: string): string | undefined {
  const places = (process.env.PATH ?? "").split(delimiter).map((folder) => join(folder, program));
  return places.find((place) => existsSync(place) && statSync(place).isFile());
}

try {
  process.exitCode = await main();
} catch (error) {
  console.error(`error: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
}
