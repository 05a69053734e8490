/** A release of a chart with these files, for the checks of charts. */
import { join } from "node:path";
import { archivePath, packChart } from "../../src/addons/charts/archive.ts";
import type { ChangedRelease } from "../../src/program/charts/changed-releases.ts";
import { sha256 } from "../../src/util/checksums.ts";
import { writeAtomically } from "../../src/util/write-atomically.ts";

export function releaseWith(
  folder: string,
  files: Record<string, string>,
  changes: Partial<ChangedRelease> = {},
): ChangedRelease {
  const local = { files: {}, hash: sha256(JSON.stringify(files)) };
  const chart = { repository: "", name: "shop", version: "1.0.0", local };
  writeAtomically(join(folder, archivePath(chart)), packChart(chart.name, chart.version, files));
  return {
    ...{ name: "shop", namespace: "shop", chart, values: {}, source: "release", path: "addons.shop" },
    ...{ kubernetes: "1.35.12", neighbors: [], isFresh: false, isSameChart: true, storedSecrets: [] },
    ...changes,
  };
}
