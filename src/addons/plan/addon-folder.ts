import { readdirSync, statSync } from "node:fs";
import { join, parse } from "node:path";

let current: readonly string[] = [];

/**
 * Adds the files in the folder `addons` of a project to the catalogue, for this process. Subfolders and files whose name
 * begins with `_` can contain code that add-ons share.
 */
export function useAddonsOf(project: string): void {
  const folder = join(project, "addons");
  const names = statSync(folder, { throwIfNoEntry: false })?.isDirectory() ? readdirSync(folder) : [];
  const files = names.filter((name) => /^[^._][^.]*\.m?[jt]s$/.test(name)).map((name) => join(folder, name));
  if (files.join() !== current.join()) current = files;
}

/** Returns whether a file of the project defines an add-on. */
export function hasAddonFile(name: string): boolean {
  return current.some((file) => parse(file).name === name);
}

/** Returns the files of the project's own add-ons. The list keeps its identity while it is unchanged. */
export function addonFiles(): readonly string[] {
  return current;
}
