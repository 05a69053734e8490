import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { renameHint, stackFileName, stacksIn } from "../../config/load.ts";
import { suggestion } from "../../config/suggest.ts";
import { siteFolder } from "../../setup/places.js";
import { UsageError } from "../command-line/arguments.ts";
import { projectFolder } from "../project/folders.ts";

/**
 * Returns the folders of the sites that stacks and files belong to. A pre-commit hook passes the changed files, relative to
 * the root of a repository that can have several sites, and other files too.
 * @throws UsageError if a name is neither a stack nor a file
 */
export function sitesOf(names: readonly string[], folder: string | undefined): string[] {
  const given = folder === undefined ? undefined : projectFolder({ folder });
  const sites = names.flatMap((name) => {
    // The parser has turned `Pulumi.luna.yaml` into `luna`.
    const ofStack = [given ?? process.cwd(), given ?? siteFolder()].find((each) => each && hasStack(each, name));
    if (ofStack) return ofStack;
    if (existsSync(name)) return given ?? siteAround(resolve(name)) ?? [];
    const known = stacksIn(projectFolder({ folder }));
    throw new UsageError(
      `"${name}" is neither a file nor a stack; ${suggestion(name, known) ?? `the stacks are: ${known.join(", ")}`}`,
    );
  });
  if (sites.length > 0) return [...new Set(sites)];
  return names.length > 0 && siteFolder() === undefined ? [] : [projectFolder({ folder })];
}

function hasStack(folder: string, stack: string): boolean {
  return existsSync(join(folder, stackFileName(stack))) || renameHint(folder, stack) !== undefined;
}

/** Other Pulumi projects of the repository have no file of the stack `shared`. */
function siteAround(path: string): string | undefined {
  if (existsSync(join(path, stackFileName("shared")))) return path;
  return dirname(path) === path ? undefined : siteAround(dirname(path));
}
