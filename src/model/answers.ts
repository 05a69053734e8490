/** Prints answers: edits of a stack file that resolve a problem, in a form that the user can paste. */
import { join } from "node:path";
import { isMap } from "yaml";
import { readYamlFile } from "../config/check-file.ts";
import { hasArguments, hintedSite, hintedStack } from "../config/hint-context.ts";
import { isObject } from "../config/is-object.ts";
import { clusterKey, sharedKey, stackFileName } from "../config/load.ts";
import { valueAt } from "../config/schema-tree.ts";
import { parseStackFile } from "../config/stack-yaml.ts";
import { readYaml } from "../config/yaml-text.ts";

export interface Answer {
  /**
   * Values by their path below `orrery:cluster` or `orrery:shared`: `{ "downstream.firewall": true }`. A list replaces
   * the one in the file, so it must include the entries that stay.
   */
  set: Record<string, unknown>;
  /** Consequences, and steps outside the stack file: `this replaces all machines`. @default none */
  note?: string;
  /** Whether the settings belong in the file of the stack `shared`. @default false */
  isShared?: true;
  /** Values that the file of the stack `shared` needs in addition. @default none */
  setShared?: Answer["set"];
}

/** Entries that belong under one key of a file. */
interface Block {
  /** Path of that key below `orrery:cluster` or `orrery:shared`. */
  parent: string[];
  /** Whether the file writes its value in braces, where indentation has no meaning. */
  isFlow: boolean;
  entries: Record<string, unknown>;
}

/**
 * Returns a heading, and the indented YAML to paste. YAML forbids a second key of the same name, so the heading names
 * the deepest key that the user's file already has, and the lines start below it.
 * @param purpose completes "to ...": `enable it`
 * @param stack @default the stack that this run's hints refer to (`hintedStack`)
 */
export function answerLines(purpose: string, answer: Answer, stack: string = hintedStack()): string[] {
  const { note, setShared } = answer;
  return [
    ...linesOfFile(`to ${purpose},`, note ? ` (${note})` : "", answer, stack),
    ...(setShared ? linesOfFile("and", "", { set: setShared, isShared: true }, stack) : []),
  ];
}

function linesOfFile(start: string, note: string, answer: Answer, stack: string): string[] {
  if (!answer.isShared && hasArguments(stack)) {
    const properties = Object.entries(nested(pathsOf(answer))).map((entry) => `  ${typeScriptProperty(entry)},`);
    return [`${start} merge into the arguments of Cluster in your program${note}:`, ...properties];
  }
  const [file, root] = placeOf(answer, stack);
  return blocksOf(answer, stack).flatMap(({ parent, isFlow, entries }, index) => {
    const under = parent.join(".") || root;
    return [
      index === 0 ? `${start} set under ${under} in ${file}${note}:` : `and under ${under}:`,
      ...yamlLines(entries, isFlow).map((line) => `  ${line}`),
    ];
  });
}

/**
 * Returns the paths of the top-level maps in an answer's YAML. If two answers share one, pasting both would duplicate a
 * key.
 */
export function openedKeys(answer: Answer, stack: string): string[] {
  return blocksOf(answer, stack).flatMap(({ parent, entries }) =>
    Object.keys(entries)
      .filter((key) => isObject(entries[key]))
      .map((key) => [placeOf(answer, stack)[0], ...parent, key].join(".")),
  );
}

/** Returns an answer as part of a sentence: "set `b: true` under `a`". */
export function describeAnswer(answer: Answer): string {
  const edits = [...Map.groupBy(pathsOf(answer), ([path]) => path.slice(0, -1).join("."))].map(([parent, settings]) => {
    const lines = settings.map(([path, value]) => `\`${flowYaml(path.at(-1))}: ${flowYaml(value)}\``).join(" and ");
    return parent ? `${lines} under \`${parent}\`` : lines;
  });
  const shared = answer.setShared
    ? `, and ${describeAnswer({ set: answer.setShared })} in ${stackFileName("shared")}`
    : "";
  return `set ${edits.join(", and ")}${shared}${answer.note ? ` (${answer.note})` : ""}`;
}

/** Returns one setting as part of a sentence: "`b: true` under `a`". A stack file refuses the form `a.b: true`. */
export function describeSetting(path: string, value: unknown): string {
  return describeAnswer({ set: { [path]: value } }).replace(/^set /, "");
}

/** Returns the edit that adds keys to `acceptRisks`, as part of a sentence. */
export function describeAcceptance(...keys: string[]): string {
  return describeAnswer({ set: Object.fromEntries(keys.map((key) => [`acceptRisks.${key}`, true])) });
}

type Setting = [path: string[], value: unknown];

function pathsOf({ set }: Answer): Setting[] {
  return Object.entries(set).map(([path, value]) => [path.split("."), value]);
}

function placeOf({ isShared }: Answer, stack: string): [file: string, root: string] {
  return isShared ? [stackFileName("shared"), sharedKey] : [stackFileName(stack), clusterKey];
}

function blocksOf(answer: Answer, stack: string): Block[] {
  const [file, root] = placeOf(answer, stack);
  const folder = hintedSite()?.folder;
  const text = (folder && readYamlFile(join(folder, file)).text) || "";
  const { content } = readYaml(text);
  const [document] = content === undefined ? [] : parseStackFile(text).documents;
  // A value such as `true` or `{}` is replaced as a whole.
  const hasEntries = (path: string[]): boolean => {
    const value = valueAt(content, ["config", root, ...path]);
    return isObject(value) && Object.keys(value).length > 0;
  };
  const parentOf = (path: string[]): string[] =>
    path.length === 0 || hasEntries(path) ? path : parentOf(path.slice(0, -1));
  const groups = Map.groupBy(pathsOf(answer), ([path]) => parentOf(path.slice(0, -1)).join("."));
  return [...groups].map(([joined, settings]) => {
    const parent = joined ? joined.split(".") : [];
    const node = document?.getIn(["config", root, ...parent], true);
    const entries = nested(settings.map(([path, value]) => [path.slice(parent.length), value]));
    return { parent, isFlow: isMap(node) && node.flow === true, entries };
  });
}

function nested(settings: Setting[]): Record<string, unknown> {
  const groups = [...Map.groupBy(settings, ([path]) => path[0])];
  return Object.fromEntries(
    groups.map(([key, group]) => {
      const own = group.find(([path]) => path.length === 1);
      return [key, own ? own[1] : nested(group.map(([path, value]) => [path.slice(1), value]))];
    }),
  );
}

function yamlLines(entries: Record<string, unknown>, isFlow: boolean): string[] {
  return Object.entries(entries).flatMap(([key, value]) =>
    isFlow || !isObject(value) || Object.keys(value).length === 0
      ? `${flowYaml(key)}: ${flowYaml(value)}`
      : [`${flowYaml(key)}:`, ...yamlLines(value, false).map((line) => `  ${line}`)],
  );
}

/**
 * Formats a value as flow-style YAML. Strings get JSON quotes, except for words that no parser reads as a number or a
 * boolean.
 */
function flowYaml(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(flowYaml).join(", ")}]`;
  if (isObject(value))
    return inBraces(Object.entries(value).map(([key, each]) => `${flowYaml(key)}: ${flowYaml(each)}`));
  const isWord = typeof value === "string" && /^(?!(true|false|null|yes|no|on|off|y|n)$)[a-z][\w./-]*$/i.test(value);
  return isWord ? value : JSON.stringify(value);
}

function typeScriptProperty([key, value]: [string, unknown]): string {
  return `${/^[a-z]\w*$/i.test(key) ? key : JSON.stringify(key)}: ${typeScript(value)}`;
}

function typeScript(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(typeScript).join(", ")}]`;
  return isObject(value) ? inBraces(Object.entries(value).map(typeScriptProperty)) : JSON.stringify(value);
}

function inBraces(pairs: string[]): string {
  return pairs.length > 0 ? `{ ${pairs.join(", ")} }` : "{}";
}
