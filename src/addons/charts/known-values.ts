/** Checks whether a chart uses the values that it receives; Helm ignores unknown ones. */
import { type Bag, type ChartFiles, isBag } from "./chart-files.ts";

/** Returns the paths of values that the chart does not use, in the order of the values. */
export function unknownValues(chart: ChartFiles, values: Bag): string[] {
  return below(chart, values, chart.values, [], chart.schema);
}

/**
 * Returns the unknown keys below `path`. A key is known if the chart's defaults or schema have it, a comment in its
 * values.yaml mentions it, or a template reads it. Templates are searched as text, which misses computed key names.
 */
function below(chart: ChartFiles, values: Bag, defaults: Bag, path: string[], schema: Bag | undefined): string[] {
  return Object.entries(values).flatMap(([key, value]) => {
    const at = [...path, key];
    if (path.length === 0 && key in chart.dependencies) return inDependency(chart, key, value, defaults[key]);
    const named = propertySchema(schema, chart.schema, key);
    if (!(key in defaults) && !named && !isCommented(chart, at) && !isRead(chart, at)) return [at.join(".")];
    if (!isBag(value) || isOpen(key, defaults, named)) return [];
    const inside = defaults[key];
    return below(chart, value, isBag(inside) ? inside : {}, at, named);
  });
}

/**
 * Returns whether a value accepts any keys below it, like labels or resources. That is so if its default is empty or
 * not a map, or, without a default, if its schema lists no properties.
 */
function isOpen(key: string, defaults: Bag, named: Bag | undefined): boolean {
  if (!(key in defaults)) return named !== undefined && !isBag(named.properties) && !("$ref" in named);
  const inside = defaults[key];
  return !isBag(inside) || Object.keys(inside).length === 0;
}

/**
 * Returns the unknown values of a subchart. It accepts its own values, those that the parent chart sets for it, and
 * `global`.
 */
function inDependency({ dependencies }: ChartFiles, key: string, value: unknown, given: unknown): string[] {
  const inner = dependencies[key];
  if (!inner || !isBag(value)) return [];
  const defaults = { ...inner.values, ...(isBag(given) ? given : {}), global: {}, enabled: true };
  return below(inner, value, defaults, [], inner.schema).map((path) => `${key}.${path}`);
}

/** Searches for `# key:` at the indentation of the path, before or after the `#`. */
function isCommented({ valuesText }: ChartFiles, path: string[]): boolean {
  const indent = " ".repeat(2 * (path.length - 1));
  const key = RegExp.escape(path.at(-1) ?? "");
  return new RegExp(`^(?:${indent}#+ ?|#+ ?${indent})${key}:`, "m").test(valuesText);
}

/** Template functions that read all keys of a map. */
const takesAll = /\b(toYaml|toJson|toPrettyJson|range|merge|mergeOverwrite|mustMergeOverwrite|omit|pick|deepCopy)\b/;

/** Returns whether a template reads the path, or uses an enclosing map as a whole. */
function isRead({ templates }: ChartFiles, path: string[]): boolean {
  if (reference(path, "\\b").test(templates)) return true;
  const outer = path.slice(0, -1).map((_, index) => path.slice(0, index + 1));
  return outer.some((words) => {
    const whole = reference(words, "(?![\\w.)-])");
    const lines = templates.split("\n");
    const used = lines.flatMap((line, index) => (whole.test(line) ? lines.slice(index, index + 3) : []));
    if (used.some((line) => takesAll.test(line))) return true;
    const key = new RegExp(`[."]${RegExp.escape(path.at(-1) ?? "")}\\b`);
    return used.length > 0 && key.test(templates);
  });
}

/**
 * Matches `.Values.a.b`, also with parentheses that guard against missing values: `((.Values).a).b`; or `index .Values
 * "a" "b"`.
 */
function reference(path: string[], end: string): RegExp {
  const dotted = path.map((word) => `\\.${RegExp.escape(word)}\\)*`).join("");
  const quoted = path.map((word) => ` "${RegExp.escape(word)}"`).join("");
  return new RegExp(`\\bValues\\)*(?:${dotted}${end}|${quoted}(?! "))`);
}

/** Returns the schema of an object's key; undefined if there is none. */
function propertySchema(schema: Bag | undefined, root: Bag | undefined, key: string): Bag | undefined {
  const at = schema && resolved(schema, root);
  if (!at) return undefined;
  if (isBag(at.properties) && isBag(at.properties[key])) return at.properties[key];
  for (const parts of [at.allOf, at.anyOf, at.oneOf]) {
    for (const part of Array.isArray(parts) ? parts.filter(isBag) : []) {
      const found = propertySchema(part, root, key);
      if (found) return found;
    }
  }
  return isBag(at.additionalProperties) ? at.additionalProperties : undefined;
}

/** Resolves references inside the schema; references to other documents are ignored. */
function resolved(schema: Bag, root: Bag | undefined): Bag {
  const reference = schema.$ref;
  if (typeof reference !== "string" || !root) return schema;
  if (!reference.startsWith("#")) return {};
  const target = reference
    .split("/")
    .slice(1)
    .reduce<unknown>((at, key) => (isBag(at) ? at[decodeURIComponent(key).replaceAll("~1", "/")] : undefined), root);
  return isBag(target) ? resolved(target, root) : {};
}
