/** Formats the problems that the checks find in a configuration, and the paths of their settings. */
import { hasArguments, hintedCall, hintedSite, hintedStack } from "./hint-context.ts";
import { isObject } from "./is-object.ts";
import { leavesOf } from "./leaf-values.ts";
import { type Location, locationOf, locationText } from "./locations.ts";
import { positionOf } from "./positions.ts";
import { printable } from "./printable.ts";
import type { Edit, Problem } from "./problem.ts";
import { hidesValues } from "./secret-names.ts";
import { redacted, withoutJoinedSecrets, withoutNamedSecret, withoutUrlCredentials } from "./secret-text.ts";

export type { Edit, Problem };

/** Refuses a configuration, with all its problems at once. */
export class ConfigError extends Error {
  readonly problems: readonly Problem[];

  constructor(found: readonly Problem[]) {
    const problems = [...new Map(found.map((problem) => [describe(problem), problem])).values()];
    const count = problems.length === 1 ? "1 problem" : `${problems.length} problems`;
    const lines = [...problems.map(describe), ...editLinesOf(problems)];
    super([`${count} in the configuration:`, ...lines.map((line) => `  ${line}`)].join("\n"));
    this.name = "ConfigError";
    this.problems = problems;
  }
}

/** Returns the lines to paste for some problems, without repeating those that several of them share. */
export function editLinesOf(problems: readonly Problem[]): string[] {
  const blocks = new Set(problems.flatMap(({ editLines }) => editLines?.join("\n") ?? []));
  return [...blocks].flatMap((block) => block.split("\n")).map(printable);
}

/** Returns the edit that enables add-ons with their default settings. */
export function toEnable(...addons: string[]): Edit {
  return { purpose: `enable ${addons[0]}`, set: Object.fromEntries(addons.map((name) => [`addons.${name}`, true])) };
}

/** Changes the paths in the edits of a problem. */
export function withEditPaths(problem: Problem, move: (path: string) => string): Problem {
  if (!problem.edits) return problem;
  const moved = (set: Edit["set"]) =>
    Object.fromEntries(Object.entries(set).map(([path, value]) => [move(path), value]));
  return { ...problem, edits: problem.edits.map((edit) => ({ ...edit, set: moved(edit.set) })) };
}

/**
 * Formats a problem as one line: file, path, message, and in brackets the value, allowed values and a hint. In a command
 * or a program, the file has a line and a column.
 */
export function describe(problem: Problem): string {
  const { location, message } = located(problem);
  return location ? `${printable(locationText(location))}: ${message}` : message;
}

/** Returns the two parts of {@link describe}. Without a location, the message starts with the file. */
export function located(problem: Problem): { location?: Location; message: string } {
  const [file, path] = placeOf(problem);
  const folder = hintedSite()?.folder;
  const position =
    file === argumentsPlace ? hintedCall() : folder && file === problem.file && positionOf(problem, folder);
  if (!position) return { message: sentence(problem, [file, path]) };
  const place = [position.file === file ? "" : file, problem.line === undefined ? path : ""];
  return { location: locationOf(position), message: sentence(problem, place) };
}

function sentence(problem: Problem, parts: string[]): string {
  const isSecret = (problem.path.match(/[\w:-]+/g) ?? []).some(hidesValues);
  const facts = [
    "value" in problem && !isSecret ? `found ${problem.written ?? show(problem.value)}` : undefined,
    problem.allowed ? `expected ${problem.allowed}` : undefined,
  ].filter((fact) => fact !== undefined);
  const found = problem.written ?? (typeof problem.value === "object" ? "" : String(problem.value ?? ""));
  let { hint } = problem;
  const texts = isSecret ? [found, ...leavesOf(problem.value).map(({ leaf }) => String(leaf ?? ""))] : [];
  for (const text of texts.filter(({ length }) => length > 3)) hint = hint?.replaceAll(text, "[secret]");
  for (const text of [problem.value].flat()) {
    if (typeof text === "string") hint = hint?.replaceAll(text, () => withoutNamedSecret(text));
  }
  const details = [facts.join(", "), hint ?? ""].filter((detail) => detail !== "").join("; ");
  const place = parts.filter(Boolean).join(": ");
  const start = withoutUrlCredentials(`${place ? `${place}: ` : ""}${problem.message}`);
  return printable(withoutJoinedSecrets(`${start}${details ? ` (${details})` : ""}`));
}

export const argumentsPlace = "arguments of Cluster";

/**
 * Returns the file and path to show for a problem. Planners always name the stack file, even if the settings are the
 * arguments of a `Cluster` in code.
 */
function placeOf({ file = "", path }: Problem): [file: string, path: string] {
  const key = "orrery:cluster";
  const [, stack] = /^Pulumi\.(.+)\.yaml$/.exec(file) ?? [];
  if (stack === undefined || !path.startsWith(key) || !hasArguments(stack)) return [file, path];
  const place = stack === hintedStack() ? argumentsPlace : `${argumentsPlace} in stack ${stack}`;
  return [place, path.slice(key.length).replace(/^\./, "")];
}

/** Returns the problem as a list, which is empty if the condition is false. */
export function problemIf(condition: unknown, problem: Problem): Problem[] {
  return condition ? [problem] : [];
}

/** Adds the file and the configuration key, such as `orrery:cluster`, to a planner's problems. */
export function locate(problems: readonly Problem[], file: string, key: string): Problem[] {
  return problems.map((problem) => (problem.file ? problem : { ...problem, file, path: joinPath(key, problem.path) }));
}

/** Keeps the first problem of each path, because one setting can affect several nodes. */
export function uniqueByPath(problems: readonly Problem[]): Problem[] {
  return [...Map.groupBy(problems, ({ path }) => path).values()].flatMap((same) => same.slice(0, 1));
}

/**
 * Checks each node, and keeps the first problem of each path. If its message names the node, the other nodes with a
 * problem at that path are appended.
 */
export function forAllNodes<Node extends { name: string }>(
  nodes: readonly Node[],
  problemsOf: (node: Node) => readonly Problem[],
): Problem[] {
  const found = nodes.flatMap((node) => problemsOf(node).map((problem) => ({ node: node.name, problem })));
  return [...Map.groupBy(found, ({ problem }) => problem.path).values()].flatMap(([first, ...rest]) => {
    if (!first) return [];
    const { node, problem } = first;
    const others = [...new Set(rest.map((each) => each.node))].filter((name) => name !== node);
    if (others.length === 0 || !problem.message.includes(node)) return problem;
    return { ...problem, message: `${problem.message}; this also affects ${others.join(", ")}` };
  });
}

/**
 * Formats a path: `workers.wk.suffixes[1]` for `["workers", "wk", "suffixes", 1]`. Keys with special characters are
 * quoted.
 */
export function pathOf(segments: readonly PropertyKey[]): string {
  return segments.reduce<string>((path, segment) => {
    if (typeof segment === "number") return `${path}[${segment}]`;
    const key = String(segment);
    if (!/^[\w-]+$/.test(key)) return `${path}[${JSON.stringify(redacted(withoutNamedSecret(key)))}]`;
    return path === "" ? key : `${path}.${key}`;
  }, "");
}

export function joinPath(key: string, path: string): string {
  if (path === "") return key;
  return path.startsWith("[") ? `${key}${path}` : `${key}.${path}`;
}

const longestValue = 80;

function show(value: unknown): string {
  if (value === undefined) return "nothing";
  const text =
    typeof value === "number" ? String(value) : redacted(JSON.stringify(value, withoutSecrets) ?? `${value}`);
  // JSON does not escape invisible characters.
  const visible = text.replace(
    /[\u0080-\u00a0\u00ad\u200b-\u200f\u2028-\u202f\u2060\u3000\ufeff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return visible.length > longestValue ? `${visible.slice(0, longestValue - 3)}...` : visible;
}

function withoutSecrets(key: string, value: unknown): unknown {
  if (hidesValues(key) && typeof value !== "boolean" && value !== null) return "[secret]";
  if (typeof value === "string") return withoutUrlCredentials(withoutNamedSecret(value));
  if (!isObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [withoutNamedSecret(name), each]));
}
