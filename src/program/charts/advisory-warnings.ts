/** Warns about vulnerable or unsupported chart and image versions, with the edit that fixes each. Pure functions. */

import { hasAddonFile } from "../../addons/plan/addon-folder.ts";
import { type Advisory, advisories, faultsOf, fixOf } from "../../addons/versions/advisories.ts";
import { imagePaths } from "../../addons/versions/image-values.ts";
import { kubernetesOf, neededDefaults } from "../../addons/versions/limits.ts";
import { entryOf, refusedStep, versionGroup } from "../../addons/versions/upgrade-rules.ts";
import { orrery } from "../../config/command-name.ts";
import { compareVersions } from "../../config/compatibility.ts";
import { pathOf, stackFileName } from "../../config/index.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { withoutDigest } from "../../model/defaults/images.ts";
import { sharedStack } from "../names.ts";
import type { Objects } from "./delivered-addons.ts";
import { deliveredTag } from "./image-steps.ts";
import {
  type ChartsPlan,
  chartKey,
  oneOfEachGroup,
  type PlannedChart,
  plannedCharts,
  versionEdit,
} from "./planned-charts.ts";
import { type PlannedImage, plannedImages } from "./planned-images.ts";
import type { VersionOf } from "./stored-charts.ts";

interface Fault {
  kind: "add-on" | "image";
  name: string;
  cluster?: string;
  version: string;
  /** Completes "version 1.0 ...". */
  text: string;
  hint: string;
  /** ID of the flaw, if it exposes or deletes data, or gives access. @default no such effect is known */
  leak?: string | undefined;
}

/** The versions that a cluster runs, which can differ from its stack files. */
interface Running {
  /** The plan, with the deployed `defaults` (a numbered set of chart and image versions) and `imageTags`. */
  plan: ChartsPlan;
  charts: VersionOf;
  /** The objects in Git, whose images take precedence. */
  inGit: Objects;
}

/**
 * Returns one warning for each planned version, however many faults it has, and however many downstream clusters have
 * it.
 */
export function advisoryWarnings(plan: ChartsPlan, known: readonly Advisory[] = advisories): string[] {
  return warningsOf(plannedFaults(plan, known));
}

/** Returns the planned versions that expose or delete data, or give access, each with the ID of its flaw. */
export function knownLeaks(plan: ChartsPlan): { id: string; risk: string; fix: string }[] {
  return groupsOf(plannedFaults(plan, advisories)).flatMap(({ fault: { leak, hint }, subject }) =>
    leak ? { id: leak, risk: subject, fix: hint.replace(/^to fix it, /, "") } : [],
  );
}

function plannedFaults(plan: ChartsPlan, known: readonly Advisory[]): Fault[] {
  // Skip versions that are kept until a staging cluster has run the newer one, because they already have a warning.
  const charts = plannedCharts(plan).filter(({ source }) => source !== "held");
  return faultsIn(charts, plannedImages(plan), known);
}

/** Like `advisoryWarnings`, for the versions that are running. A warning stays until its fix is deployed. */
export function runningFaults(plan: ChartsPlan, running: Running, known: readonly Advisory[] = advisories): string[] {
  const planned = faultsIn(plannedCharts(plan), plannedImages(plan), known);
  const charts = plannedCharts(running.plan).map((each) => ({
    ...each,
    chart: { ...each.chart, version: running.charts(each) ?? each.chart.version },
  }));
  const images = plannedImages(running.plan).map((each) => ({
    ...each,
    tag: deliveredTag(running.inGit, each.name, each.cluster) ?? each.tag,
  }));
  return warningsOf(
    faultsIn(charts, images, known).map((fault) => {
      const remaining = planned.find(({ name, cluster }) => name === fault.name && cluster === fault.cluster);
      return { ...fault, hint: remaining?.hint ?? "the stack files have its fix, which is not deployed yet" };
    }),
  );
}

function faultsIn(
  charts: readonly PlannedChart[],
  images: readonly PlannedImage[],
  known: readonly Advisory[],
): Fault[] {
  // Some charts must have the same version, but can differ after a failed upgrade. Check the oldest of each group.
  const oldestFirst = charts.toSorted((a, b) => compareVersions(a.chart.version, b.chart.version));
  const oldest = oneOfEachGroup(oldestFirst);
  const ofCatalogue = charts.filter((each) => oldest.includes(each) && !hasAddonFile(each.addon));
  const chartOf = ({ name, cluster }: PlannedImage): PlannedChart | undefined =>
    charts.find((each) => each.addon === name && each.cluster === cluster);
  return [
    ...ofCatalogue.flatMap((chart) => chartFaults(chart, known)),
    ...images.flatMap((image) => imageFaults(image, chartOf(image), known)),
  ];
}

function chartFaults(planned: PlannedChart, known: readonly Advisory[]): Fault[] {
  const { addon, cluster, chart, values, releaseName } = planned;
  const name = versionGroup(addon)[0] ?? addon;
  const own = known.filter((each) => "chart" in each && each.chart === name && (each.appliesTo?.(values) ?? true));
  const ofChart = own.filter(({ inImage }) => !inImage);
  const ofImage = valueAt(values, ["image", "tag"])
    ? []
    : faultsOf(own, chart.version).filter(({ inImage }) => inImage);
  const faultOf = (found: readonly Advisory[], hint: () => string): Fault[] =>
    found.length > 0
      ? [{ kind: "add-on", name, cluster, version: chart.version, ...summaryOf(found), hint: hint() }]
      : [];
  return [
    ...faultOf(faultsOf(ofChart, chart.version), () => chartHint(planned, fixOf(ofChart, chart.version))),
    ...faultOf(ofImage, () => {
      const { inImage, fix } = ofImage.at(-1) as Advisory;
      const later = known.filter((other) => "image" in other && other.image === inImage);
      return `to fix it, ${tagEdit(releaseName, `${inImage}`, fixOf(later, fix), planned)}`;
    }),
  ];
}

/**
 * Returns the edit that fixes a vulnerability, or the step that must come first if `up` would refuse that edit alone.
 */
function chartHint(planned: PlannedChart, fix: string): string {
  const { addon, chart, kubernetes, source, clusterPath } = planned;
  const entry = entryOf(versionGroup(addon)[0] ?? addon) ?? {};
  const { from = kubernetes } = kubernetesOf(entry, fix) ?? {};
  if (compareVersions(kubernetes, from) < 0) return `its fix, ${fix}, needs Kubernetes ${from}, so upgrade that first`;
  const defaults = neededDefaults(entry, fix, planned.defaults);
  if (defaults) {
    const own = source === "cluster" ? `remove ${clusterPath}.version, and ` : "";
    return `its fix, ${fix}, needs the defaults ${defaults}; to get them, ${own}run \`${orrery("outdated --update defaults")}\``;
  }
  const { between } = refusedStep(addon, chart.version, fix) ?? {};
  return between
    ? `to get to its fix, ${fix}, first set ${versionEdit(planned, `the newest patch of ${between}`)}`
    : `to fix it, set ${versionEdit(planned, fix)}`;
}

function imageFaults(
  { name, cluster, tag, facts }: PlannedImage,
  chart: PlannedChart | undefined,
  known: readonly Advisory[],
): Fault[] {
  const version = withoutDigest(tag);
  const own = known.filter((each) => "image" in each && each.image === name);
  const found = faultsOf(own, version);
  if (found.length === 0) return [];
  const fix = fixOf(own, version) + (tag === version ? "" : "@<its digest>");
  const hint = `to fix it, ${tagEdit(facts.releaseName, name, fix, chart)}`;
  return [{ kind: "image", name, cluster, version, ...summaryOf(found), hint }];
}

/** Returns the edit that sets an image's tag. @param chart the chart of the add-on that is named like the image */
function tagEdit(release: string, image: string, tag: string, chart: PlannedChart | undefined): string {
  const paths: readonly (readonly string[])[] = imagePaths[image as keyof typeof imagePaths] ?? [];
  const isOwn = (path: readonly string[]): boolean =>
    ["registry", "repository"].some((part) => valueAt(chart?.values, [...path, part])) ||
    (paths.some((each) => valueAt(chart?.values, [...each, "tag"])) && !valueAt(chart?.values, [...path, "tag"]));
  if (chart?.clusterPath && paths.some(isOwn)) {
    const values = chart.clusterPath.replace(/chart$/, "values");
    return `set ${paths.map((path) => `${values}.${path.join(".")}.tag`).join(" and ")} to "${tag}"`;
  }
  return `set ${pathOf(["releases", release, "imageTags", image])} to "${tag}" in ${stackFileName(sharedStack)}`;
}

function summaryOf(found: readonly Advisory[]): Pick<Fault, "text" | "leak"> {
  return {
    text: [...new Set(found.map(({ text }) => text))].join(", and "),
    leak: found.findLast(({ leak }) => leak)?.leak,
  };
}

/** Joins the clusters that have the same fault. */
function groupsOf(faults: readonly Fault[]): { fault: Fault; subject: string }[] {
  const groups = Map.groupBy(faults, (each) => JSON.stringify({ ...each, cluster: undefined }));
  return [...groups.values()].map((group) => {
    const [fault] = group as [Fault];
    const names = group.map(({ cluster }) => chartKey({ addon: fault.name, cluster })).join(", ");
    return { fault, subject: `${fault.kind} ${names}: version ${fault.version} ${fault.text}` };
  });
}

function warningsOf(faults: readonly Fault[]): string[] {
  return groupsOf(faults).map(({ fault, subject }) => `${subject}; ${fault.hint}`);
}
