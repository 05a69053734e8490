/** Sets values in the text of a stack file. Formatting the document again would change the user's other lines. */
import { isDeepStrictEqual } from "node:util";
import { isMap, isNode, isScalar, type Node, parseDocument, stringify, type YAMLMap } from "yaml";
import { isObject } from "../../config/is-object.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { withIndentedQuotes } from "../../config/stack-yaml.ts";
import { readYaml } from "../../config/yaml-text.ts";

interface Edit {
  path: readonly string[];
  value: unknown;
}

/** Returns a copy with a value at a path. Only the objects on that path are copied. */
export function withValue<T>(content: T, { path: [key, ...path], value }: Edit): T {
  if (key === undefined) return value as T;
  const object = isObject(content) ? content : {};
  return { ...object, [key]: withValue(valueAt(object, [key]), { path, value }) } as T;
}

/**
 * Returns a text in which exactly these values have changed. A place that shares an edited anchor keeps its value.
 * Returns undefined if that is impossible, because a merge key would give a new key to another object.
 */
export function editedYaml(source: string, edits: readonly Edit[]): string | undefined {
  const mark = source.startsWith("\ufeff") ? "\ufeff" : "";
  let text = withIndentedQuotes(source.slice(mark.length));
  const wanted = edits.reduce(withValue, readYaml(text).content);
  for (const seen = new Set<string>(); !seen.has(text);) {
    seen.add(text);
    const { content } = readYaml(text);
    if (content === undefined) break;
    const edit = firstDifference(content, wanted, []);
    if (!edit) return mark + text;
    text = apply(text, parseDocument(text).contents as Node, edit, content);
  }
  return undefined;
}

/** An anchor precedes its aliases, so it is edited first. An empty object counts as a missing one. */
function firstDifference(found: unknown, wanted: unknown, path: string[]): Edit | undefined {
  if (isDeepStrictEqual(found, wanted)) return undefined;
  const isSurplus = ([key, value]: [string, unknown]): boolean =>
    valueAt(wanted, [key]) === undefined && !isObject(value);
  if (!isObject(found) || !isObject(wanted) || Object.entries(found).some(isSurplus)) return { path, value: wanted };
  for (const key of Object.keys({ ...found, ...wanted })) {
    const edit = firstDifference(found[key], key in wanted ? wanted[key] : {}, [...path, key]);
    if (edit) return edit;
  }
  return undefined;
}

/** @param content of the node, with its aliases resolved */
function apply(text: string, node: Node, { path: [key, ...path], value }: Edit, content: unknown): string {
  const [start = 0, end = 0] = node.range ?? [];
  const written = text.slice(start, end);
  const replace = (next: string): string => text.slice(0, start) + next + text.slice(end);
  if (key === undefined) {
    if (isMap(node)) return text;
    if (!isScalar(node)) return replace(inline(value));
    // Without quotes, a new text such as 4.55 would be a number.
    return replace(written.replace(String(node.value), node.type === "PLAIN" ? inline(value) : String(value)));
  }
  const inner = valueAt(content, [key]);
  const entry = { [key]: withValue(inner, { path, value }) };
  if (!isMap(node)) return replace(`{ <<: ${written}, ${inline(entry).slice(2)}`);
  const child = node.items.find((pair) => isScalar(pair.key) && pair.key.source === key)?.value;
  return isNode(child) ? apply(text, child, { path, value }, inner) : insert(text, node, entry);
}

function insert(text: string, map: YAMLMap, entry: object): string {
  const [start = 0] = map.range ?? [];
  const [, end = 0] = (map.items.at(-1)?.value as Node | undefined)?.range ?? [];
  const at = (offset: number, added: string): string => text.slice(0, offset) + added + text.slice(offset);
  if (map.flow) {
    const pair = inline(entry).slice(2, -2);
    return map.items.length > 0 ? at(end, `, ${pair}`) : at(start + 1, ` ${pair} `);
  }
  const indent = " ".repeat(start - text.lastIndexOf("\n", start) - 1);
  const lineBreak = text.includes("\r\n") ? "\r\n" : "\n";
  const lines = stringify(entry).trimEnd().split("\n");
  const last = text.slice(0, end).trimEnd().length;
  return at(last + text.slice(last).search(/\r?\n|$/), lines.map((line) => lineBreak + indent + line).join(""));
}

function inline(value: unknown): string {
  if (!isObject(value))
    return /^[\w.+-]+$/.test(String(value)) && !Array.isArray(value) ? stringify(value).trim() : JSON.stringify(value);
  const pairs = Object.entries(value).map(([key, inner]) => `${inline(key)}: ${inline(inner)}`);
  return pairs.length > 0 ? `{ ${pairs.join(", ")} }` : "{}";
}
