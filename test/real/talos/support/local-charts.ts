import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { archiveFile, chartsFolder } from "../../../../src/addons/charts/archive.ts";
import { packManifests } from "../../../../src/addons/charts/repository.ts";
import { releasedCharts } from "../../../../src/program/plan/charts.ts";
import { run } from "../../../../src/util/run-tool.ts";
import { localSource } from "../../servers/support/controllers.ts";
import type { RealCluster } from "./cluster.ts";

/** Copies the charts that `ORRERY_TEST_SOURCES` has into the site. The program downloads the others. */
export async function vendorLocalCharts({ site, plan }: RealCluster): Promise<void> {
  const folder = join(site.folder, chartsFolder);
  mkdirSync(folder, { recursive: true });
  for (const { chart } of releasedCharts(plan)) {
    // The site has recorded its checksum, and Helm packs different bytes each time.
    if (existsSync(join(folder, archiveFile(chart)))) continue;
    const file = chart.manifests?.file;
    const source = localSource(file ?? chart.name);
    if (source && file) {
      writeFileSync(join(folder, archiveFile(chart)), packManifests(chart, file, readFileSync(source, "utf8")));
    } else if (source) {
      const { code, stderr } = await run("helm", ["package", source, "--version", chart.version, "-d", folder]);
      if (code !== 0) throw new Error(`cannot pack ${source}: ${stderr.trim()}`);
    }
  }
}
