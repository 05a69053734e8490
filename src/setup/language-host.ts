/**
 * A Pulumi CLI that set-up has built lacks the language host, which runs the program for plain `pulumi`. Set-up puts a
 * script next to the CLI, because the CLI warns about a host in any other folder of the PATH.
 */
import { existsSync, readFileSync, renameSync, statSync, writeFileSync } from "node:fs";
import path from "node:path";
import { executable, pinnedPulumi, projectFolder, pulumiBinary } from "./places.js";
import { isRunnable, placesOnPath } from "./programs.ts";

const name = "pulumi-language-nodejs";
const folder = path.join(projectFolder, "tools", "language-host");

/** Orrery's language host, which the script starts if it finds no official one. */
export const languageHost = path.join(folder, "main.js");

/** Adds the script to the CLI that set-up has installed, unless that CLI has an official host. */
export function installLanguageHost(env: NodeJS.ProcessEnv): void {
  const cli = pulumiBinary(env, pinnedPulumi());
  const target = path.join(path.dirname(cli), executable(name));
  if (!existsSync(cli) || isOfficial(target)) return;
  const script = readFileSync(path.join(folder, `${name}.sh`), "utf8");
  if (isRunnable(target) && readFileSync(target, "utf8") === script) return;
  const temporary = `${target}.${process.pid}`;
  try {
    writeFileSync(temporary, script, { mode: 0o755 });
    renameSync(temporary, target);
  } catch {
    // The folder can be read-only, as in a container image. Orrery's own commands need no host, so they continue.
  }
}

/** Returns whether the PATH has a language host other than Orrery's. */
export function hasOfficialHost(env: NodeJS.ProcessEnv): boolean {
  return placesOnPath(name, env).some(isOfficial);
}

function isOfficial(file: string): boolean {
  if (!isRunnable(file)) return false;
  return statSync(file).size > 2 ** 16 || !readFileSync(file, "utf8").includes("\n# Installed by Orrery");
}
