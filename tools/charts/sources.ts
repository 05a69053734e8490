/**
 * Reads charts from a folder, or downloads them from their repositories.
 * The folder of `npm run charts -- --from` can contain:
 * - charts at any depth: unpacked, as archives of `helm pull`, or in folders named `<chart>-<version>`;
 * - `kubernetes/<version>/swagger.json`, the API description of each Kubernetes version;
 * - `<repository>-<version>/<file>`, the manifests of each provider of Cluster API;
 * - `definitions`, with manifests of the custom resource definitions that no chart renders.
 */
import { existsSync, readdirSync, renameSync } from "node:fs";
import { basename, join } from "node:path";
import { type Chart, chartsFolder } from "../../src/addons/charts/archive.ts";
import { type ChartFiles, readChart } from "../../src/addons/charts/chart-files.ts";
import { ChartStore } from "../../src/addons/charts/chart-store.ts";
import { withUnpacked } from "../../src/addons/charts/unpack.ts";
import { Unavailable } from "../../src/util/download.ts";

/**
 * Finds charts below a folder, unpacked or as archives. The folder name `<chart>-<version>` takes precedence over the
 * version in the chart, because charts in their project's own repository often have no version yet.
 */
export class ChartFolder {
  private readonly folder: string;
  private readonly charts = new Map<string, string>();
  private readonly archives = new Map<string, string>();

  constructor(folder: string) {
    this.folder = folder;
    this.look(folder, 6);
  }

  /** @throws Unavailable if the chart is not in the folder */
  take({ name, version }: Chart): ChartFiles {
    const key = keyOf(name, version);
    const archive = this.archives.get(key);
    const folder = this.charts.get(key) ?? (archive && unpacked(archive, this.folder, key));
    if (!folder) throw new Unavailable(`${name} ${version} is not in ${this.folder}`);
    return readChart(folder);
  }

  private look(folder: string, depth: number): void {
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name);
      if (entry.isFile() && entry.name.endsWith(".tgz")) this.archives.set(plain(basename(path, ".tgz")), path);
      if (!entry.isDirectory()) continue;
      if (existsSync(join(path, "Chart.yaml"))) {
        const { name, version } = readChart(path);
        this.charts.set(keyOf(name, version), path);
        this.charts.set(plain(entry.name), path);
      } else if (depth > 0) {
        this.look(path, depth - 1);
      }
    }
  }
}

/** Returns a chart from the project's archives, or downloads it into a cache. */
export async function fetchChart(chart: Chart, project: string, cache: string): Promise<ChartFiles> {
  const own = new ChartStore(project, chartsFolder);
  const archive = await (own.has(chart) ? own : new ChartStore(project, cache)).provide(chart);
  return readChart(unpacked(archive, join(project, cache), keyOf(chart.name, chart.version)));
}

/** Unpacks an archive next to it, unless that has already been done. */
function unpacked(archive: string, folder: string, key: string): string {
  const place = join(folder, ".unpacked");
  const target = join(place, key);
  if (!existsSync(target)) withUnpacked(archive, (inside) => renameSync(inside, target), place);
  return target;
}

/** Returns `cert-manager-1.19.6`, without the leading v that some projects use. */
function keyOf(name: string, version: string): string {
  return plain(`${name}-${version}`);
}

function plain(text: string): string {
  return text.replace(/(^|-)v(?=\d)/, "$1");
}
