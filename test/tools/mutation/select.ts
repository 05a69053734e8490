/** Selects the sources that a run mutates. */
import type { Group } from "./groups.ts";

/**
 * Returns the groups with only the selected sources.
 * @param paths files or folders, relative to the project; without any, all sources
 * @param changed limits the result to these files
 * @throws Error if a path has no source of a group
 */
export function selectGroups(groups: Group[], paths: string[], changed: string[] | undefined): Group[] {
  const isIn = (source: string, path: string): boolean =>
    path === "" || fileOf(source) === path || source.startsWith(`${path}/`);
  const unknown = paths.find((path) => !groups.some(({ sources }) => sources.some((source) => isIn(source, path))));
  if (unknown !== undefined)
    throw new Error(
      `"${unknown}" is in no group; add it to test/tools/mutation/groups.ts, with the tests that cover it`,
    );
  const isSelected = (source: string): boolean =>
    (paths.length === 0 || paths.some((path) => isIn(source, path))) && (changed?.includes(fileOf(source)) ?? true);
  return groups
    .map((group) => ({ ...group, sources: group.sources.filter(isSelected) }))
    .filter(({ sources }) => sources.length > 0);
}

export function fileOf(source: string): string {
  return source.replace(/#.*/, "");
}

/**
 * Returns Stryker's patterns for a source: the file, or the lines of each selected function.
 * @param text of the file, as Biome formats it
 * @throws Error if the file has no such function
 */
export function patternsOf(source: string, text: string): string[] {
  const [file, names] = source.split("#");
  if (names === undefined) return [source];
  const lines = text.split("\n");
  return names.split(",").map((name) => {
    const first = lines.findIndex((line) => new RegExp(`^(export )?(async )?function ${name}[(<]`).test(line));
    if (first < 0) throw new Error(`${file} has no function ${name}; correct test/tools/mutation/groups.ts`);
    return `${file}:${first + 1}-${lines.indexOf("}", first) + 1}`;
  });
}

/** @throws Error if one of the guards has no group */
export function groupsOf(groups: Group[], guards: string[]): Group[] {
  const has = (group: Group, guard: string): boolean => group.guards.some((each) => each === guard);
  const unknown = guards.find((guard) => !groups.some((group) => has(group, guard)));
  if (unknown !== undefined) throw new Error(`the guard "${unknown}" is in no group of test/tools/mutation/groups.ts`);
  return groups.filter((group) => guards.some((guard) => has(group, guard)));
}
