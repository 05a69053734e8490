/** Describes the changes of charts for people. The terminal, plain Pulumi and pull requests show the same lines. */

import { printable } from "../config/printable.ts";
import type { ChartObject, ImageChange, ObjectChange, ReleaseChanges } from "./chart-changes.ts";
import { counted } from "./counted.ts";
import { objectLines } from "./field-text.ts";
import { truncateList } from "./truncate-list.ts";

export interface ChartText {
  /** `chart shop: 1.0.0 -> 1.1.0` */
  title: string;
  lines: string[];
}

/** Number of entries of one kind that a summary lists. It lists all deletions and replacements. */
const listed = 8;

/** With more new charts, such as in a new cluster, a summary only counts their images. */
const fewCharts = 3;

/** The symbol of each action, most important action first. */
const marks: Record<ObjectChange["action"], string> = {
  delete: "-",
  replace: "±",
  keep: "!",
  update: "~",
  create: "+",
};

/**
 * Returns a text for each chart. Downstream clusters with equal changes share one.
 * @param withFields whether it has all objects, with the old and new values of their fields
 */
export function chartTexts(releases: readonly ReleaseChanges[], withFields: boolean): ChartText[] {
  const groups = Map.groupBy(sortedReleases(releases.filter(hasChartText)), (release) =>
    JSON.stringify([!release.cluster, release.addon, headline(release), linesOf(release, withFields)]),
  );
  const isCrowded = [...groups.values()].filter((group) => group.some(isInstallation)).length > fewCharts;
  return [...groups.values()].map((group) => {
    const release = group[0] as ReleaseChanges;
    const lines = isCrowded && isInstallation(release) && !withFields ? [] : linesOf(release, withFields);
    return { title: oneLine(`${subjectOf(group)}: ${headline(release)}`), lines: lines.map(oneLine) };
  });
}

/** Returns false if a skipped check has left the objects of a chart unknown, so that there is nothing to show. */
export function hasChartText({ objects, unchecked }: ReleaseChanges): boolean {
  return objects.length > 0 || unchecked.length === 0;
}

/** @param option the flag or variable that shows old and new values, for the hint in the last line */
export function chartLines(releases: readonly ReleaseChanges[], withFields: boolean, option?: string): string[] {
  const hasFields = releases.some(({ objects }) => objects.some(({ fields }) => fields.length > 0));
  return [
    ...chartTexts(releases, withFields).flatMap(({ title, lines }) => [title, ...lines.map((line) => `  ${line}`)]),
    ...(option && hasFields && !withFields ? [`${option} shows the old and new values of these fields`] : []),
  ];
}

/** Returns one sentence for each reason why something was not checked. */
export function uncheckedTexts(releases: readonly ReleaseChanges[]): string[] {
  return sentencesOf(releases, "unchecked");
}

export function warningTexts(releases: readonly ReleaseChanges[]): string[] {
  return sentencesOf(releases, "warnings");
}

function sentencesOf(releases: readonly ReleaseChanges[], list: "unchecked" | "warnings"): string[] {
  return [...new Set(releases.flatMap((release) => release[list] ?? []))].map((reason) => {
    const group = sortedReleases(releases.filter((release) => release[list]?.includes(reason)));
    return printable(`${subjectOf(group)}: ${reason}`);
  });
}

/** Returns `<add-on>`, or `<downstream cluster>/<add-on>`. */
export function releaseKey({ cluster, addon }: ReleaseChanges): string {
  return cluster ? `${cluster}/${addon}` : addon;
}

/** Charts that delete objects come first, and new ones last. */
export function sortedReleases(releases: readonly ReleaseChanges[]): ReleaseChanges[] {
  const rank = (release: ReleaseChanges): number => (release.objects.some(isLoss) ? 0 : release.from ? 1 : 2);
  return releases.toSorted((a, b) => rank(a) - rank(b) || releaseKey(a).localeCompare(releaseKey(b), "en"));
}

function subjectOf(group: readonly ReleaseChanges[]): string {
  return `${group.length > 1 ? "charts" : "chart"} ${group.map(releaseKey).join(", ")}`;
}

function isLoss({ action }: ObjectChange): boolean {
  return action === "delete" || action === "replace";
}

/** Returns whether a release only creates objects. A new release can also take over existing ones. */
function isInstallation({ from, objects }: ReleaseChanges): boolean {
  return from === undefined && objects.every(({ action }) => action === "create");
}

function headline(release: ReleaseChanges): string {
  const { from, version, objects, images, regenerated = [] } = release;
  if (from === undefined)
    return `new, ${version}, ${counted(objects.length, "object")}, ${counted(images.length, "image")}`;
  const versions = from === version ? `stays at ${version}` : `${from} -> ${version}`;
  return objects.length + regenerated.length > 0 ? versions : `${versions}, no object changes`;
}

function linesOf(release: ReleaseChanges, withFields: boolean): string[] {
  const { restarts, regenerated = [], hooks = [] } = release;
  const title = ({ kind, namespace = release.namespace, name }: ChartObject): string =>
    `${kind} ${namespace === release.namespace ? "" : `${namespace}/`}${name}`;
  const section = (label: string, texts: string[], isComplete = withFields): string[] =>
    (isComplete ? texts : limited(texts, listed)).map((text) => `${label.padEnd(9)} ${text}`);
  const images = section("  image", [...new Set(release.images.map(imageText))].sort());
  if (isInstallation(release) && !withFields) return images;

  const objects = release.objects.toSorted((a, b) => rankOf(a) - rankOf(b) || title(a).localeCompare(title(b), "en"));
  const relabeled = objects.filter(({ onlyVersionLabels }) => onlyVersionLabels);
  // The schemas of CRDs have many fields, which would hide the changes of workloads, so CRDs are listed apart.
  const definitions = objects.filter(isChangedDefinition);
  const others = objects.filter((object) => !object.onlyVersionLabels && !isChangedDefinition(object));
  const changed = (action: ObjectChange["action"], candidates = others): string[] => {
    const label = `${marks[action]} ${action}`;
    const found = candidates.filter((object) => object.action === action);
    const text = (object: ObjectChange): string => title(object) + remarkOn(object, withFields);
    if (!withFields) return section(label, found.map(text), found.some(isLoss));
    return found.flatMap((object) => [...section(label, [text(object)]), ...objectLines(object)]);
  };
  const generated = regenerated.map((object) => {
    const keys = object.paths.map((path) => /\["([^"]*)"\]$/.exec(path)?.[1] ?? shortPath(path.replace(/^data\./, "")));
    return `${title(object)}: ${keys.join(", ")} ${keys.length > 1 ? "get new values" : "gets a new value"}`;
  });
  return [
    ...changed("delete"),
    ...changed("replace"),
    ...changed("keep"),
    ...section("! renew", generated.sort(), true),
    ...section("! restart", restarts.map(title).sort()),
    ...images,
    // In the full view, updates come first, because the complete list of new objects would push them down.
    ...(withFields ? [...changed("update"), ...changed("create")] : [...changed("create"), ...changed("update")]),
    ...(withFields || definitions.length < 2
      ? changed("update", definitions)
      : section("~ update", [definitionsText(definitions)])),
    ...section("~ update", relabeled.length > 0 ? [`${counted(relabeled.length, "object")}: only version labels`] : []),
    ...section("  hook", hooks.map(title).sort()),
  ];
}

/** Workloads come first, then data and keys. */
function rankOf({ kind }: ChartObject): number {
  if (/^(Deployment|StatefulSet|DaemonSet|CronJob|Job|Pod)$/.test(kind)) return 0;
  return kind === "PersistentVolumeClaim" || kind === "Secret" ? 1 : 2;
}

function isChangedDefinition({ kind, action, onlyVersionLabels }: ObjectChange): boolean {
  return kind === "CustomResourceDefinition" && action === "update" && !onlyVersionLabels;
}

function definitionsText(definitions: readonly ObjectChange[]): string {
  const plurals = definitions.map(({ name }) => name.replace(/\..*/, ""));
  return `${counted(definitions.length, "CRD")}: ${limited(plurals, listed).join(", ")}`;
}

function remarkOn({ action, fields }: ObjectChange, withFields: boolean): string {
  if (action === "keep") return ": leaves the chart, and stays in the cluster";
  if (withFields || fields.length === 0) return "";
  const paths = fields.map(({ path }) => shortPath(path));
  // Nearly every object of a new version has new labels, so they are only named if nothing else changes.
  const others = paths.filter((path) => path !== "labels");
  return `: ${limited([...new Set(others.length > 0 ? others : paths)], 3).join(", ")}`;
}

/** Returns `args` for `spec.template.spec.containers[web].args[0]`. */
function shortPath(path: string): string {
  const rest = path.replace(/^((spec|jobTemplate|template|metadata|containers\[[^\]]*\])\.)+/, "");
  return /^(labels|annotations|args|command)\b|^[^.[]+(\[[^\]]*\])?(\.[^.[]+)?/.exec(rest)?.[0] ?? rest;
}

/** Names the repository once if it stays, and omits digests if the tags differ. */
function imageText({ from, to }: ImageChange): string {
  const [before, after = to] = [from, to].map((image) => image?.split("@")[0]);
  if (before === undefined) return after.includes(":") ? after : to;
  if (before === after) return `${after}: another digest`;
  const repository = /^.*:(?=[^/]*$)/.exec(before)?.[0] ?? "";
  return `${before} -> ${after.startsWith(repository) ? after.slice(repository.length) : after}`;
}

function limited(texts: string[], most: number): string[] {
  return truncateList(texts, most, { keep: most - 1 });
}

/** Escapes control characters, because a name in a chart must not add lines or commands for the terminal. */
function oneLine(text: string): string {
  return printable(text).replaceAll("\n", "\\n");
}
