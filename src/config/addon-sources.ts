/** Reads the local charts and manifest files of custom add-ons, so that the plan contains their content. */

import { type ClusterAddon, chartName, chartVersion, type LocalChart } from "./addons.ts";
import { isObject } from "./is-object.ts";
import { type ParsedManifests, parseManifests } from "./manifest-files.ts";
import type { PatchReader } from "./patch-sources.ts";
import { type Problem, pathOf } from "./problems.ts";
import { valueAt } from "./schema-tree.ts";
import { type ChartFolder, sitePath } from "./site-files.ts";
import { parseOne } from "./unique-keys.ts";

/** Reads the folder of a chart by its path relative to the stack file. */
export type ChartReader = (name: string) => ChartFolder;

type Addons = Record<string, boolean | ClusterAddon>;

/**
 * Returns each `addons` object of a stack file with its path: the cluster's own, the common one of its downstream
 * clusters, and that of each downstream cluster.
 */
export function addonLists(cluster: unknown): { keys: string[]; addons: Addons }[] {
  const names = Object.keys(valueAt(cluster, ["downstream", "clusters"]) ?? {});
  return [[], ["downstream"], ...names.map((name) => ["downstream", "clusters", name])].flatMap((parent) => {
    const keys = [...parent, "addons"];
    const addons = valueAt(cluster, keys);
    return isObject(addons) ? [{ keys, addons: addons as Addons }] : [];
  });
}

/**
 * Writes `{ file: name }` in the manifests of a cluster as `@name`, in place, so that manifests accept the same two
 * spellings as patches.
 */
export function respellFiles(cluster: unknown): void {
  const addons = addonLists(cluster).flatMap((list): unknown[] => Object.values(list.addons));
  const isFile = (entry: unknown): entry is { file: string } =>
    isObject(entry) && Object.keys(entry).join() === "file" && typeof entry.file === "string";
  for (const addon of addons.filter(isObject)) {
    if (!Array.isArray(addon.manifests)) continue;
    addon.manifests = addon.manifests.map((entry) => (isFile(entry) ? `@${entry.file}` : entry));
  }
}

/** Adds the content of their files to the add-ons of a stack file, in place. */
export function readAddonFiles(cluster: object, readFile: PatchReader, readChart: ChartReader): Problem[] {
  const problems: Problem[] = [];
  const all = addonLists(cluster).flatMap(({ keys, addons }) =>
    Object.entries(addons).map(([name, addon]) => ({ at: [...keys, name], addon })),
  );
  for (const { at, addon } of all) {
    if (typeof addon !== "object") continue;
    const report = (problem: Omit<Problem, "path"> | undefined, ...keys: PropertyKey[]) => {
      if (problem) problems.push({ path: pathOf([...at, ...keys]), ...problem });
    };
    for (const [index, entry] of (addon.manifests ?? []).entries()) {
      if (typeof entry !== "string") continue;
      const { objects = [], problem } = manifestsIn(entry, readFile);
      addon.manifestFiles = { ...addon.manifestFiles, [entry]: objects };
      report(problem, "manifests", index);
    }
    // The chart folder of a downstream cluster's add-on is not read, because a later check refuses it.
    if (addon.chart?.path === undefined || at[0] === "downstream") continue;
    const { chart, problem } = chartIn(addon.chart.path, readChart);
    if (chart) addon.localChart = chart;
    report(problem, "chart", "path");
  }
  return problems;
}

function manifestsIn(entry: string, read: PatchReader): ParsedManifests {
  if (/^@?[a-z]+:\/\//.test(entry)) {
    const message = "is a URL, whose content could change between a preview and `up`";
    return { problem: { value: entry, message, hint: 'download it, and name the file: "@manifests/<name>.yaml"' } };
  }
  if (entry.includes("\n")) {
    return { problem: { message: "is text", allowed: 'keys and values, or a file such as "@manifests/app.yaml"' } };
  }
  const { path, problem: refused } = sitePath(entry.replace(/^@/, "").trim());
  if (refused) return { problem: refused };
  const { text, problem } = read(path);
  return text === undefined ? { problem: { message: `${path} ${problem}` } } : parseManifests(text, path);
}

function chartIn(written: string, read: ChartReader): { chart?: LocalChart; problem?: Omit<Problem, "path"> } {
  const { path, problem: refused } = sitePath(written.replace(/(?<=.)[/\\]+$/, ""));
  if (refused) return { problem: refused };
  const { files, problem } = read(path);
  if (!files) return { problem: { message: `${path} ${problem}` } };
  const about = parseOne(files.get("Chart.yaml")?.toString() ?? "", { schema: "failsafe" });
  if (about.errors.length > 0) return { problem: { message: `${path}/Chart.yaml is not valid YAML` } };
  const { name, version, dependencies } = (about.toJS() ?? {}) as Record<string, unknown>;
  for (const [key, value, schema] of [
    ["name", name, chartName],
    ["version", version, chartVersion],
  ] as const) {
    const allowed = schema.safeParse(value ?? "").error?.issues[0]?.message;
    if (allowed) return { problem: { value, message: `${path}/Chart.yaml has no valid ${key}`, allowed } };
  }
  const isPresent = (dependency: string) => [...files.keys()].some((file) => file.startsWith(`charts/${dependency}`));
  const needed = (Array.isArray(dependencies) ? dependencies : []).map((dependency) => String(dependency?.name));
  const missing = needed.find((dependency) => !isPresent(dependency));
  if (missing) {
    return {
      problem: { message: `${path} lacks its dependency ${missing}`, hint: `run helm dependency build ${path}` },
    };
  }
  const encoded = Object.fromEntries([...files].map(([file, content]) => [file, content.toString("base64")]));
  return { chart: { path, name: String(name), version: String(version), files: encoded } };
}
