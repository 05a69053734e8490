/** Sorts the files of the repository by what the package does with them. All paths are relative to the repository. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import path from "node:path";
import { projectFolder } from "../../src/setup/places.js";

/** The sources of `exports` in `package.json`. */
export const publicModules = ["src/program/public.ts", "src/addons/public.ts", "src/cli/automation/public.ts"];

/** TypeScript files that Node.js or Pulumi start by their path. Only these can use `await` outside of a function. */
const isProgram =
  /^(src\/(cli\/main|program\/default-entry|features\/backups\/cli\/save-recovery-file)|components\/[^/]+\/lifecycle\/[^/]+)\.ts$/;

/** TypeScript files of the launcher, which would start more slowly if it loaded the bundle. */
const isOfLauncher = /^(src\/setup|tools)\//;

export function readSource(name: string): string {
  return readFileSync(path.join(projectFolder, name), "utf8");
}

/**
 * @returns `modules` go into the bundle. `scripts` stay separate files: the programs, the launcher, and all JavaScript.
 * The bundle has its own copy of the scripts that a module imports. `data` is copied.
 */
export function sourceFiles(): { modules: string[]; scripts: string[]; data: string[] } {
  const { include, exclude }: { include: string[]; exclude: string[] } = JSON.parse(readSource("tsconfig.build.json"));
  const files = include.flatMap(filesIn).filter((file) => !exclude.includes(file));
  const isModule = (file: string) => file.endsWith(".ts") && !isProgram.test(file) && !isOfLauncher.test(file);
  return {
    modules: files.filter(isModule),
    scripts: files.filter((file) => /\.[jt]s$/.test(file) && !isModule(file)),
    data: [...files.filter((file) => !/\.[jt]s$/.test(file)), "Pulumi.yaml"],
  };
}

/** Skips hidden files, such as those of editors. */
function filesIn(name: string): string[] {
  const file = path.join(projectFolder, name);
  if (!statSync(file).isDirectory()) return [name];
  const names = readdirSync(file).filter((each) => !each.startsWith("."));
  return names.sort().flatMap((each) => filesIn(`${name}/${each}`));
}
