/** Warns about versions with a known security fault or without support. Pure functions. */
import { inRange } from "../../catalogue/charts/version-range.ts";
import { hasAddonFile } from "../../catalogue/plan/addon-folder.ts";
import { type Advisory, advisories } from "../../catalogue/versions/advisories.ts";
import { versionGroup } from "../../catalogue/versions/upgrade-rules.ts";
import { orrery } from "../../config/command-name.ts";
import { newestDefaults } from "../../config/defaults.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { imageParts } from "../../facts/defaults/images.ts";
import { type ChartsPlan, chartKey, oneOfEachGroup, plannedCharts } from "./planned-charts.ts";
import { plannedImages } from "./planned-images.ts";

interface Affected {
  kind: "add-on" | "image";
  name: string;
  cluster?: string;
  version: string;
  /** Its version in the newest defaults. */
  newest: string;
  /** The setting of the cluster that overrides its release. @default none */
  setting?: string;
  /** Whether the values of a chart select its image. @default false */
  hasOtherImage?: boolean;
}

/** Returns one warning for each version, however many faults it has, and however many downstream clusters have it. */
export function advisoryWarnings(plan: ChartsPlan, known: readonly Advisory[] = advisories): string[] {
  // A version that is held already has a warning, and its successor is on its way.
  const charts = oneOfEachGroup(plannedCharts(plan))
    .filter(({ addon, source }) => source !== "held" && !hasAddonFile(addon))
    .map(({ addon, cluster, chart, newest, source, clusterPath, values }): Affected => {
      const setting = source === "cluster" ? `${clusterPath}.version` : undefined;
      return {
        kind: "add-on",
        name: versionGroup(addon)[0] ?? addon,
        cluster,
        version: chart.version,
        newest,
        setting,
        hasOtherImage: Boolean(valueAt(values, ["image", "tag"])),
      };
    });
  const images = plannedImages(plan).map(({ name, cluster, tag }): Affected => {
    const newest = imageParts(name, { release: { defaults: newestDefaults } }).tag;
    return { kind: "image", name, cluster, version: tag, newest };
  });
  const groups = Map.groupBy([...charts, ...images], (each) => JSON.stringify({ ...each, cluster: undefined }));
  return [...groups.values()].flatMap((group) => {
    const [{ kind, name, version, newest, setting, hasOtherImage }] = group as [Affected];
    const found = known
      .filter((each) => ("chart" in each ? `add-on ${each.chart}` : `image ${each.image}`) === `${kind} ${name}`)
      .filter(({ versions, isInImage }) => inRange(version, versions) && !(isInImage && hasOtherImage));
    if (found.length === 0) return [];
    const isFixed = found.some(({ versions, isInImage }) => isInImage || !inRange(newest, versions));
    const command = `run \`${orrery(`outdated --update ${isFixed ? "defaults" : "newest"}`)}\``;
    const names = group.map(({ cluster }) => chartKey({ addon: name, cluster })).join(", ");
    const texts = found.map(({ text }) => text).join(", and ");
    return `${kind} ${names}: version ${version} ${texts}; to raise it, ${setting ? `remove ${setting}, and ` : ""}${command}`;
  });
}
