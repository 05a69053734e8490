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
    path === "" || source === path || source.startsWith(`${path}/`);
  const unknown = paths.find((path) => !groups.some(({ sources }) => sources.some((source) => isIn(source, path))));
  if (unknown !== undefined)
    throw new Error(
      `"${unknown}" is in no group; add it to test/tools/mutation/groups.ts, with the tests that cover it`,
    );
  const isSelected = (source: string): boolean =>
    (paths.length === 0 || paths.some((path) => isIn(source, path))) && (changed?.includes(source) ?? true);
  return groups
    .map((group) => ({ ...group, sources: group.sources.filter(isSelected) }))
    .filter(({ sources }) => sources.length > 0);
}
