/** Keeps the valid part of a value, so that later checks can report their problems in the same message. */
import type { z } from "zod";
import { joinPath, type Problem, pathOf } from "./problems.ts";
import { valueAt } from "./schema-tree.ts";

/** Maximum number of attempts, each of which removes invalid values. */
const maxRounds = 4;

/** Property of a valid part that stores the paths of its omitted list entries, in the order of their removal. */
const omitted = Symbol("omitted entries");

/**
 * Returns a value without its unknown keys and invalid values. Only use it to find more problems.
 * @param entries receives the paths of omitted list entries
 * @returns undefined if the rest is also invalid
 */
export function validPart<S extends z.ZodType>(
  schema: S,
  value: unknown,
  entries: PropertyKey[][] = [],
): z.output<S> | undefined {
  const left = structuredClone(value);
  for (let round = 0; round < maxRounds; round += 1) {
    const result = schema.safeParse(left);
    if (result.success) return result.data;
    const issues = result.error.issues.flatMap((issue) => inChart(issue, left));
    const removed = pathsOf(issues).filter((path) => remove(left, path));
    if (removed.length === 0) return undefined;
    entries.push(...removed.filter((path) => typeof path.at(-1) === "number"));
  }
  return undefined;
}

/** Like {@link validPart}, but the result remembers which list entries were omitted, for {@link withWrittenIndexes}. */
export function indexedPart<S extends z.ZodType>(schema: S, value: unknown): z.output<S> | undefined {
  const entries: PropertyKey[][] = [];
  const part = validPart(schema, value, entries);
  return part && entries.length > 0 ? Object.assign(part, { [omitted]: entries }) : part;
}

/**
 * Restores the original list indexes in the paths of problems, because omitting an entry shifts the later ones.
 * @param part a result of {@link indexedPart}
 * @param key prefix of the problems' paths. @default none
 */
export function withWrittenIndexes(problems: readonly Problem[], part: object | undefined, key = ""): Problem[] {
  const entries = entriesOf(part);
  return problems.map((problem) => {
    const path = entries.reduceRight((moved, entry) => {
      const inner = pathOf(entry.slice(0, -1));
      const list = `${key ? joinPath(key, inner) : inner}[`;
      if (!moved.startsWith(list)) return moved;
      const restored = (index: string) => String(Number(index) + (Number(index) >= Number(entry.at(-1)) ? 1 : 0));
      return list + moved.slice(list.length).replace(/^\d+/, restored);
    }, problem.path);
    return { ...problem, path };
  });
}

/** Returns the paths of the invalid list entries that an indexed part omits. */
export function omittedEntries(part: object): string[] {
  return entriesOf(part).map(pathOf);
}

function entriesOf(part: object | undefined): PropertyKey[][] {
  return (part as { [omitted]?: PropertyKey[][] } | undefined)?.[omitted] ?? [];
}

/** Sorts the deepest and last paths first, because removing a list's entry moves those after it. */
function pathsOf(issues: readonly z.core.$ZodIssue[]): PropertyKey[][] {
  const paths = issues.flatMap((issue) =>
    issue.code === "unrecognized_keys" ? issue.keys.map((key) => [...issue.path, key]) : [[...issue.path]],
  );
  return paths.sort((a, b) => b.length - a.length || Number(b.at(-1)) - Number(a.at(-1)) || 0);
}

/**
 * Narrows an issue of a catalogue add-on to the invalid keys of its `chart`. Removing the whole add-on would make the
 * add-ons that depend on it report it as missing.
 */
function inChart(issue: z.core.$ZodIssue, root: unknown): z.core.$ZodIssue[] {
  const isOwn = ["repository", "path"].some((key) => valueAt(root, [...issue.path, "chart", key]) !== undefined);
  const branches = issue.code === "invalid_union" && !isOwn ? issue.errors : [];
  const inner = branches.find((errors) => errors.every(({ path }) => path.length > 1 && path[0] === "chart"));
  return inner?.map((each) => ({ ...each, path: [...issue.path, ...each.path] })) ?? [issue];
}

function remove(root: unknown, path: PropertyKey[]): boolean {
  const last = path.at(-1);
  if (last === undefined) return false;
  const parent = path.slice(0, -1).reduce<unknown>((at, key) => (at as Record<PropertyKey, unknown>)?.[key], root);
  if (Array.isArray(parent)) return parent.splice(Number(last), 1).length > 0;
  if (typeof parent !== "object" || parent === null || !(last in parent)) return false;
  return Reflect.deleteProperty(parent, last);
}
