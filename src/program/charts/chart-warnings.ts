/** Warns about chart versions that Orrery has not tested, and about Helm values that those versions don't have. */

import type { AddonPlan, Values } from "../../addons/addon.ts";
import { archiveFile, archivePath, type Chart } from "../../addons/charts/archive.ts";
import { readChart } from "../../addons/charts/chart-files.ts";
import { unknownValues } from "../../addons/charts/known-values.ts";
import { withUnpacked } from "../../addons/charts/unpack.ts";
import { isByPulumi } from "../../addons/delivery/delivery.ts";
import { type ChartInputs, ownDefinitionsNotice } from "../../addons/delivery/own-definitions.ts";
import { kubernetesOf, minorsOutside, rangeText, versionsFor } from "../../addons/versions/limits.ts";
import { entryOf, hasUpgradeRule, versionGroup } from "../../addons/versions/upgrade-rules.ts";
import { orrery } from "../../config/command-name.ts";
import { compareVersions, minorOf } from "../../config/compatibility.ts";
import { newestDefaults } from "../../config/defaults.ts";
import { stackFileName } from "../../config/index.ts";
import type { Deployed } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { types } from "../../model/resource-types.ts";
import { sharedStack } from "../names.ts";
import { chartKey, oneOfEachGroup, type PlannedChart } from "./planned-charts.ts";
import { archiveOf } from "./render-release.ts";
import { changedCharts, isSameVersion, type VersionOf } from "./stored-charts.ts";

/**
 * Returns one warning for each untested version, however many add-ons and downstream clusters have it. Two cases get no
 * warning: a version that is already deployed, and the first installation of a newer patch of a tested version, as
 * `orrery init` selects it. A version that is older than the default is reported even then.
 */
export function untestedWarnings(charts: readonly PlannedChart[], stored?: VersionOf): string[] {
  const isSettled = (each: PlannedChart): boolean =>
    (isSameVersion(stored?.(each), each.chart.version) ||
      (stored !== undefined && !stored(each) && isPatchOfTested(each))) &&
    compareVersions(each.chart.version, each.usual) >= 0;
  const untested = charts.filter((each) => each.isUntested && each.source !== "held" && !isSettled(each));
  const groups = Map.groupBy(untested, ({ addon, chart }) => `${versionGroup(addon)} ${chart.version}`);
  return [...groups.values()].map((group) => {
    const [first] = group as [PlannedChart];
    const { chart, usual } = first;
    const notes = [
      `${subjectOf(group)}: Orrery has not tested version ${chart.version}${usual === chart.version ? "" : `, only ${usual}`}`,
      compareVersions(chart.version, usual) < 0
        ? `to get that newer one, ${wayToUsual(first)}`
        : "read its release notes",
    ];
    return notes.join("; ");
  });
}

/**
 * Returns how to get the tested version. If the add-on restricts its upgrade steps, the hint names `orrery outdated`,
 * because only that command knows whether all clusters that share these versions can take the next step.
 */
function wayToUsual({ addon, source, clusterPath, releasePath, defaults }: PlannedChart): string {
  if (source === "cluster") return `remove ${clusterPath}.version`;
  return hasUpgradeRule(addon) && defaults === newestDefaults
    ? `deploy this one to all clusters, and run \`${orrery("outdated --update defaults")}\``
    : `remove ${releasePath} from ${stackFileName(sharedStack)}`;
}

function isPatchOfTested({ addon, chart: { version }, usual }: PlannedChart): boolean {
  if (version !== usual) return minorOf(version) === minorOf(usual);
  const earlier = Array.from({ length: Number(version.split(".")[2]) }, (_, patch) => `${minorOf(version)}.${patch}`);
  return earlier.some((each) => entryOf(addon)?.isTested?.(each));
}

/**
 * Warns about chart versions that don't support the cluster's Kubernetes version, or are known to break something. `up`
 * refuses to change to such a breaking version.
 */
export function limitWarnings(charts: readonly PlannedChart[]): string[] {
  const same = ({ addon, chart, kubernetes }: PlannedChart): string =>
    `${versionGroup(addon)} ${chart.version} ${kubernetes}`;
  const unsupported = [...Map.groupBy(oneOfEachGroup(charts), same).values()].flatMap((group) => {
    const [{ addon, chart, kubernetes }] = group as [PlannedChart];
    const entry = entryOf(versionGroup(addon)[0] ?? addon) ?? {};
    const range = kubernetesOf(entry, chart.version);
    if (!range || minorsOutside(kubernetes, range) === 0) return [];
    const others = versionsFor(entry, chart.version, kubernetes);
    const hint = others.length > 0 ? `; for that, use version ${others.join(" or ")}` : "";
    return `${subjectOf(group)}: version ${chart.version} supports Kubernetes ${rangeText(range)}, not ${kubernetes}${hint}`;
  });
  const broken = charts.flatMap((each) =>
    each.breaks.map(
      ({ effect, hint }) => `${subjectOf([each])}: with version ${each.chart.version}, ${effect}; ${hint}`,
    ),
  );
  return [...unsupported, ...broken];
}

export function stepWarnings(charts: readonly PlannedChart[], stored: VersionOf): string[] {
  return changedCharts(charts, stored).flatMap((each) => {
    const { addon, from, chart } = each;
    const warning = entryOf(addon)?.stepWarning?.(from, chart.version);
    return warning ? `${subjectOf([each])}: ${warning}` : [];
  });
}

/** Lists the CRDs that a hook applies with a chart upgrade. They aren't resources, so Pulumi's diff omits them. */
export function definitionWarnings(addons: readonly AddonPlan[], deployed: Deployed, project: string): string[] {
  const releases = deployed.resources.within(types.platformAddons).ofType(types.helmRelease);
  return releases.flatMap(({ outputs }) => {
    const { name = "", chart, delivery, fromGit } = addons.find((addon) => addon.name === outputs.name) ?? {};
    if (!chart || !isByPulumi(delivery) || fromGit) return [];
    const before: ChartInputs = { name, chart: String(outputs.chart), version: String(outputs.version) };
    return ownDefinitionsNotice([before, { name, chart: archivePath(chart), version: chart.version }], project) ?? [];
  });
}

/** Downloads each untested chart once, and returns one warning with all values that it does not have. */
export async function lostValueWarnings(charts: readonly PlannedChart[], project: string): Promise<string[]> {
  const untested = charts.filter(({ isUntested, chart }) => isUntested && !chart.manifests);
  const warnings = [...Map.groupBy(untested, ({ chart }) => archiveFile(chart)).values()].map(async (group) => {
    const [{ chart, clusterPath }] = group as [PlannedChart];
    const lost = await observe(() =>
      lostValues(
        chart,
        group.map(({ values }) => values),
        project,
      ),
    );
    if (!lost.isKnown) return `${subjectOf(group)}: cannot check the values: ${lost.reason}`;
    if (lost.value.length === 0) return [];
    const hint = clusterPath
      ? `; set their replacements in \`values\`, remove your own, and list the others in ${clusterPath}.omitValues`
      : "";
    return `${subjectOf(group)}: chart ${chart.version} does not have these values: ${lost.value.join(", ")}${hint}`;
  });
  return (await Promise.all(warnings)).flat();
}

async function lostValues(chart: Chart, sets: readonly Values[], project: string): Promise<string[]> {
  const files = withUnpacked(await archiveOf(chart, project), readChart);
  if (files.valuesText === "" && files.templates === "") return [];
  return [...new Set(sets.flatMap((values) => unknownValues(files, values)))];
}

function subjectOf(charts: readonly PlannedChart[]): string {
  return `${charts.length > 1 ? "add-ons" : "add-on"} ${charts.map(chartKey).join(", ")}`;
}
