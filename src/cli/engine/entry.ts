import { existsSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { isObject } from "../../config/is-object.ts";
import { readText } from "../../config/text-file.ts";
import { readYaml } from "../../config/yaml-text.ts";
import { type CommandRun, commandRun } from "../../program/command-run.ts";
import type { Outputs, ProgramOptions } from "../../program/options.ts";
import { isCompiled, projectFolder as ownFolder } from "../../setup/places.js";
import { projectSettings } from "../project/project-settings.ts";

/** The program of a folder that only has stack files. */
export const defaultEntry = join(ownFolder, "src", "program", isCompiled ? "default-entry.js" : "default-entry.ts");

/** A clone of Orrery's repository has one of these files. The second is that of version 2.0 and earlier. */
const filesOfClones = ["src/program/cluster.ts", "stacks/cluster.ts"];

/** Returns the file that the Pulumi CLI runs in a project; undefined if the folder only has stack files. */
export function entryOf(project: string): string | undefined {
  // Another copy of Orrery's repository would run its own code, not this version.
  const isClone = filesOfClones.some((file) => existsSync(join(project, file)));
  if (isClone && realpathSync(project) !== ownFolder) return undefined;
  const named = String(projectSettings(project).main ?? ".");
  const main = join(project, named === "." ? packageEntryOf(project) : named);
  const files = [main, join(main, "index.ts"), join(main, "index.js")];
  return files.find((file) => existsSync(file) && statSync(file).isFile());
}

/**
 * Returns the path that the project's `package.json` names, which Pulumi runs if `Pulumi.yaml` has no `main`.
 * Source: @pulumi/pulumi 3.280, cmd/run/run.js.
 */
function packageEntryOf(project: string): string {
  const file = join(project, "package.json");
  const manifest = existsSync(file) && readYaml(readText(file)).content;
  if (!isObject(manifest)) return ".";
  const { exports, main } = manifest;
  const target = isObject(exports) ? exports["."] : (exports ?? main);
  const path = isObject(target) ? target.default || target.require || target.import : target;
  return typeof path === "string" && existsSync(join(project, path)) ? path : ".";
}

/** Returns the function that a project's entry point exports; undefined if it has none. */
export async function importEntry(project: string): Promise<(() => unknown) | undefined> {
  const main = (await import(pathToFileURL(entryOf(project) ?? defaultEntry).href)).default;
  return typeof main === "function" ? main : undefined;
}

/**
 * Runs a project's program in this process, so that its transforms and its own resources apply as with the Pulumi CLI.
 * @throws Error if the entry point does not run Orrery's program, because the engine would delete all resources
 */
export async function runEntry(project: string, options: ProgramOptions): Promise<Outputs> {
  const file = entryOf(project) ?? defaultEntry;
  const main = await importEntry(project);
  const run: CommandRun = { project, options, isStarted: false };
  const outputs = main && (await commandRun.run(run, main));
  if (!run.isStarted || !(outputs || run.hasCluster)) {
    throw new Error(
      `${file} must export a function that returns program() of this installation of Orrery; see docs/site.md`,
    );
  }
  return (outputs ?? {}) as Outputs;
}
