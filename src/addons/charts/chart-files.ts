/** Reads a chart from disk: description, values, schema and dependencies. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { withUnpacked } from "./unpack.ts";

/** A parsed object from YAML or JSON. */
export type Bag = Record<string, unknown>;

export interface ChartFiles {
  folder: string;
  name: string;
  version: string;
  kubeVersion?: string;
  values: Bag;
  /** Default values as text, for keys that only appear in comments. */
  valuesText: string;
  schema?: Bag;
  templates: string;
  /** Subcharts by the key of their values; undefined for missing ones. */
  dependencies: Record<string, ChartFiles | undefined>;
  /**
   * Paths of the values that enable each subchart, with the keys of `dependencies`. The first value that is set
   * applies.
   */
  conditions: Record<string, string[]>;
}

/**
 * Reads a chart from its folder.
 * @throws Error if the folder does not contain a chart
 */
export function readChart(folder: string): ChartFiles {
  const about = readBag(join(folder, "Chart.yaml"));
  if (typeof about?.name !== "string") throw new Error(`${folder} does not contain a chart`);
  const file = join(folder, "values.yaml");
  const schema = readBag(join(folder, "values.schema.json"));
  const declared = about.dependencies ?? readBag(join(folder, "requirements.yaml"))?.dependencies;
  const named = Array.isArray(declared) ? declared.filter(isBag) : [];
  return {
    folder,
    name: about.name,
    version: String(about.version ?? ""),
    ...(typeof about.kubeVersion === "string" ? { kubeVersion: about.kubeVersion } : {}),
    values: withDefaults(readBag(file) ?? {}),
    valuesText: existsSync(file) ? readFileSync(file, "utf8") : "",
    ...(schema ? { schema } : {}),
    templates: textsBelow(join(folder, "templates")).join("\n"),
    dependencies: dependenciesOf(folder, named),
    conditions: Object.fromEntries(
      named.flatMap(({ name, alias, condition }) =>
        typeof condition === "string" ? [[String(alias ?? name), condition.split(",").map((path) => path.trim())]] : [],
      ),
    ),
  };
}

export function isBag(value: unknown): value is Bag {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Returns whether a subchart is enabled by these values, which include the defaults. */
export function isEnabled({ conditions }: ChartFiles, key: string, values: Bag): boolean {
  const found = (conditions[key] ?? []).map((path) =>
    path.split(".").reduce<unknown>((at, word) => (isBag(at) ? at[word] : undefined), values),
  );
  // Helm uses the first boolean, and enables the subchart if there is none.
  return found.find((value) => typeof value === "boolean") !== false;
}

/**
 * Moves default values to the top level. Istio's charts have them below a special key and merge them when they are
 * rendered. Source: github.com/istio/istio, 1.29.6: manifests/charts/ztunnel/values.yaml, templates/zzz_profile.yaml.
 */
function withDefaults({ _internal_defaults_do_not_set: defaults, ...values }: Bag): Bag {
  return isBag(defaults) ? { ...defaults, ...values } : values;
}

function dependenciesOf(folder: string, named: readonly Bag[]): ChartFiles["dependencies"] {
  const inside = join(folder, "charts");
  const paths = existsSync(inside) ? readdirSync(inside).map((name) => join(inside, name)) : [];
  const charts = paths.flatMap((path) => {
    if (path.endsWith(".tgz")) return [withUnpacked(path, readChart)];
    return existsSync(join(path, "Chart.yaml")) ? [readChart(path)] : [];
  });
  const listed = named.map(({ name, alias }) => [
    String(alias ?? name),
    charts.find((chart) => chart.name === String(name)),
  ]);
  // Subcharts in the folder are dependencies even if they are not listed.
  const unlisted = charts
    .filter(({ name }) => !named.some((entry) => entry.name === name))
    .map((chart) => [chart.name, chart]);
  return Object.fromEntries([...listed, ...unlisted]);
}

function textsBelow(folder: string): string[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return textsBelow(path);
    return /\.(ya?ml|tpl|txt|json)$/.test(entry.name) ? [readFileSync(path, "utf8")] : [];
  });
}

function readBag(file: string): Bag | undefined {
  if (!existsSync(file)) return undefined;
  const content: unknown = parse(readFileSync(file, "utf8"), { uniqueKeys: false, logLevel: "error" });
  return isBag(content) ? content : undefined;
}
