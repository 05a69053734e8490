/** Finds the files of a site from which one stack is built. */
import { existsSync, globSync, readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, join, parse, relative } from "node:path";
import { checkFile, sharedFile } from "../../../config/check-file.ts";
import { stackFileName } from "../../../config/load.ts";
import { sharedStack } from "../../names.ts";
import { settingsIn } from "./file-edits.ts";

const orreryFolder = join(import.meta.dirname, "../../../..");

/** Returns files and chart folders, relative to the site. A link is replaced by its target, which has the content. */
export function ownPaths(stack: string, folder: string): string[] {
  const site = realpathSync(folder);
  const file = stackFileName(stack);
  const { cluster, patchFiles, chartFolders } = checkFile(join(site, file), file);
  const project = settingsIn(textOf(join(site, "Pulumi.yaml")));
  const names = [file, sharedFile, ...(patchFiles?.keys() ?? []), ...(chartFolders?.keys() ?? [])];
  const paths = [...names, ...(project.config ? ["Pulumi.yaml"] : [])].map((name) => join(site, name));
  if (stack !== sharedStack) {
    const words = new Set([file, sharedFile].flatMap((name) => textOf(join(site, name)).match(/[\w-]+/g) ?? []));
    // Without a cluster in the stack file, a program defines it and can enable any add-on, so all add-on files count.
    const addons = globSync("addons/*.{ts,mts,js,mjs}", { cwd: site }).filter(
      (name) => !cluster || words.has(parse(name).name),
    );
    const entries = [...addons, String(project.main ?? ".")].flatMap((name) => moduleAt(join(site, name)));
    // Don't follow imports in a clone of Orrery. They lead to all of Orrery, whose version is compared instead.
    paths.push(...(site === orreryFolder ? entries : withImports(entries)));
  }
  return [...new Set(paths.filter(existsSync).map((path) => relative(site, realpathSync(path))))];
}

/** Adds the files that code names by a relative path, as in an import. */
function withImports(entries: string[]): Set<string> {
  const files = new Set(entries);
  for (const file of files) {
    if (!/\.[cm]?[jt]s$/.test(file)) continue;
    for (const [, name = ""] of textOf(file).matchAll(/["'](\.\.?\/[^"'\n]+)["']/g))
      for (const found of moduleAt(join(dirname(file), name))) if (!found.includes("/node_modules/")) files.add(found);
  }
  return files;
}

function moduleAt(path: string): string[] {
  const endings = [".ts", ".js", "/index.ts", "/index.js"].map((ending) => path + ending);
  return [path, path.replace(/js$/, "ts"), ...endings].filter(isFile).slice(0, 1);
}

function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

function textOf(path: string): string {
  return isFile(path) ? readFileSync(path, "utf8") : "";
}
