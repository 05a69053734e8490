import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";
import { firstLine, type RepositoryPart } from "../../plan/git-repository.ts";
import type { FileChanges } from "./repository.ts";

/** Changed files, as sorted paths in the repository. */
export interface Written {
  added: string[];
  changed: string[];
  removed: string[];
  unchanged: string[];
}

/** Returns the current text of files that are rendered again, by path in the repository. */
export function renderedAgain(repository: string, { files }: RepositoryPart): Record<string, string> {
  const texts = Object.keys(files).map((path) => [path, textOf(join(repository, path))] as const);
  return Object.fromEntries(texts.filter((entry): entry is [string, string] => entry[1] !== undefined));
}

/** Returns the text of files that are no longer rendered, by path in the repository. */
export function noLongerRendered(repository: string, { folders, files }: RepositoryPart): Record<string, string> {
  const paths = folders.flatMap((folder) => madeEarlier(repository, folder)).filter((path) => !(path in files));
  return Object.fromEntries(paths.map((path) => [path, readFileSync(join(repository, path), "utf8")]));
}

/** Returns how a repository differs from the rendered files. */
export function changesIn(repository: string, part: RepositoryPart): FileChanges {
  const before = { ...noLongerRendered(repository, part), ...renderedAgain(repository, part) };
  const paths = Object.keys({ ...before, ...part.files }).filter((path) => before[path] !== part.files[path]);
  return new Map(paths.sort().map((path) => [path, part.files[path]]));
}

export function manifestsOf(
  files: Readonly<Record<string, string>>,
  { charts }: RepositoryPart,
): Record<string, string> {
  const isInChart = (path: string) => path.startsWith(`${charts}/`) && path.slice(charts.length + 1).includes("/");
  return Object.fromEntries(Object.entries(files).filter(([path]) => !isInChart(path)));
}

/** Writes the rendered files, and deletes those that are no longer rendered. The guards must have allowed it. */
export function writePart(repository: string, part: RepositoryPart): Written {
  const before = renderedAgain(repository, part);
  const written: Written = { added: [], changed: [], removed: [], unchanged: [] };
  for (const [path, text] of Object.entries(part.files)) {
    const present = before[path];
    if (present === text) {
      written.unchanged.push(path);
      continue;
    }
    mkdirSync(dirname(join(repository, path)), { recursive: true });
    writeFileSync(join(repository, path), text);
    written[present === undefined ? "added" : "changed"].push(path);
  }
  for (const path of Object.keys(noLongerRendered(repository, part))) {
    rmSync(join(repository, path));
    removeEmpty(repository, dirname(path));
    written.removed.push(path);
  }
  for (const list of Object.values(written)) list.sort();
  return written;
}

function madeEarlier(repository: string, folder: string): string[] {
  const root = join(repository, folder);
  if (!existsSync(root)) return [];
  return readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(".yaml"))
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((file) => textOf(file)?.startsWith(firstLine))
    .map((file) => relative(repository, file).split(sep).join("/"));
}

function removeEmpty(repository: string, folder: string): void {
  if (folder === "." || readdirSync(join(repository, folder)).length > 0) return;
  rmdirSync(join(repository, folder));
  removeEmpty(repository, dirname(folder));
}

function textOf(file: string): string | undefined {
  return existsSync(file) ? readFileSync(file, "utf8") : undefined;
}
