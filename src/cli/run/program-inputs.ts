/** Finds the files of a site's own program, without running it. */
import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, relative, resolve, sep } from "node:path";
import { addonFiles } from "../../addons/plan/addon-folder.ts";
import { projectFolder } from "../../setup/places.js";
import { entryOf } from "../engine/entry.ts";

/** The package's entry points. Their inputs are the stack files, the state and the outputs of `shared`. */
const packageNames = ["orrery", "orrery/addon"];

/** The same by path, and the files that the repository's `index.ts` imports. */
const ownFiles =
  /^(dist\/)?(src\/addons\/public|src\/program\/(public|site-program)|components\/(network|platform-addons|stack-plan|talos-cluster|talos-image))\.[jt]s$/;

const typeImports = /^import type [^;"'`]*\bfrom\s*(["']).*?\1/gm;
const imports = /\b(?:from|import)\s*(["'])(.*?)\1/g;

/**
 * Ways to read something without another import, including Orrery's own function for other stacks' files.
 * A match in a comment only costs a preview.
 */
const otherInputs =
  /\b(process|global|globalThis|require|eval|Function|fetch|WebSocket|navigator|Date|Temporal|Intl|performance|crypto|random)\b|\bimport\s*\(|\b(import|from)\s*\/[/*]/;

/**
 * Returns the entry point of a project, its add-ons, and all files that they import.
 * Returns undefined if one of them can read anything else, such as a file, a variable or another stack.
 */
export function programFilesOf(project: string): string[] | undefined {
  const entry = entryOf(project);
  const files = new Set([...(entry ? [entry] : []), ...addonFiles()]);
  // The loop also visits the files that it adds.
  for (const file of files) {
    const imported = importsOf(file);
    if (!imported) return undefined;
    for (const each of imported) files.add(each);
  }
  return [...files];
}

/** Returns the imported files other than Orrery's; undefined if the file has other inputs. */
function importsOf(file: string): string[] | undefined {
  if (!existsSync(file)) return undefined;
  if (file.endsWith(".json")) return [];
  const code = readFileSync(file, "utf8").replace(typeImports, "");
  const names = [...code.matchAll(imports)]
    .map(([, , name = ""]) => name)
    .filter((name) => !packageNames.includes(name));
  if (otherInputs.test(code) || names.some((name) => !/^\.{0,2}\//.test(name))) return undefined;
  const paths = names.map((name) => resolve(dirname(realpathSync(file)), name));
  if (!paths.every((path) => existsSync(path) && statSync(path).isFile())) return undefined;
  return paths.filter((path) => !ownFiles.test(relative(projectFolder, realpathSync(path)).replaceAll(sep, "/")));
}
