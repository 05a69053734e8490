/** Sorts the files of the repository by what the package does with them. All paths are relative to the repository. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import path from "node:path";
import { projectFolder } from "../../src/setup/places.js";

/** The sources of `exports` in `package.json`. */
export const publicModules = ["src/program/public.ts", "src/addons/public.ts", "src/cli/automation/public.ts"];

/** TypeScript files that Node.js or Pulumi start by their path. Only these can use `await` outside of a function. */
const isProgram =
  /^(src\/(cli\/main|program\/default-entry|features\/backups\/cli\/save-recovery-file)|components\/[^/]+\/lifecycle\/[^/]+)\.ts$/;

/** @param {string} name */
export function readSource(name) {
  return readFileSync(path.join(projectFolder, name), "utf8");
}

/**
 * @returns {{ modules: string[], scripts: string[], data: string[] }} `modules` go into the bundle. `scripts` stay
 * separate files: the programs, and the JavaScript that must run with any Node.js. `data` is copied.
 */
export function sourceFiles() {
  /** @type {{ include: string[], exclude: string[] }} */
  const { include, exclude } = JSON.parse(readSource("tsconfig.build.json"));
  const files = include.flatMap(filesIn).filter((file) => !exclude.includes(file));
  return {
    modules: files.filter((file) => file.endsWith(".ts") && !isProgram.test(file)),
    scripts: files.filter((file) => file.endsWith(".js") || isProgram.test(file)),
    data: [...files.filter((file) => !/\.[jt]s$/.test(file)), ".nvmrc", "Pulumi.yaml"],
  };
}

/**
 * Skips hidden files, such as those of editors.
 * @param {string} name
 * @returns {string[]}
 */
function filesIn(name) {
  const file = path.join(projectFolder, name);
  if (!statSync(file).isDirectory()) return [name];
  const names = readdirSync(file).filter((each) => !each.startsWith("."));
  return names.sort().flatMap((each) => filesIn(`${name}/${each}`));
}
