/** `init <folder>` in a clone: installs the clone's version in a site, and then runs the `init` of that package there. */

import { existsSync, readdirSync, rmdirSync } from "node:fs";
import { join } from "node:path";
// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import semver from "semver";
import { orrery } from "../../config/command-name.ts";
import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import { shellWord } from "../../model/shell-word.ts";
import { SetupInterrupted } from "../../setup/run-quietly.ts";
import { gitInSite, hasRepository } from "../../util/git.ts";
import { UsageError } from "../command-line/arguments.ts";
import { exitCodes } from "../command-line/command.ts";
import { runInForeground } from "../command-line/foreground.ts";
import { checkFolder, hasStackFiles, ineffectiveOptions } from "./checks.ts";
import { manifestOf } from "./existing-project.ts";
import type { InitOptions } from "./options.ts";
import { type Installation, installedCommand, installTarball } from "./package/install.ts";
import { packClone, packedFolderOf } from "./package/pack.ts";
import { requireNpmProject } from "./package/site-packages.ts";
import { withStaging } from "./package/staging.ts";

/** @returns the exit code */
export async function initFromClone(site: string, given: InitOptions, pack = packClone): Promise<number> {
  const { options, notes } = withoutIneffective(site, given);
  checkFolder(site, options);
  if (manifestOf(site).name === "orrery" && existsSync(join(site, "tools/run.js"))) {
    throw new UsageError(`${site} is a clone of Orrery; give the site its own folder, such as ~/clusters`);
  }
  const packed = packedFolderOf(site);
  if (packed) {
    throw new UsageError(
      `${site} is in ${packed}/, which is part of Orrery's package; copy it out of the clone, or give the site its own folder, such as ~/clusters`,
    );
  }
  requireNpmProject(site);
  const isExisting = hasStackFiles(site);

  const { version, installation } = await install(site, pack);
  const lines = [headline(site, version, installation), ...installation.lines, ...notes];
  print([...lines, ...(await ignoredWarning(site, installation.path))]);
  if (options["install-only"]) {
    print(["", "Run all further commands in the site:", `  cd ${shellWord(site)}`]);
    return exitCodes.ok;
  }

  const env = { ...process.env, INIT_CWD: process.cwd() };
  const code = await runInForeground(process.execPath, [installedCommand, "init", ...wordsOf(options)], site, env);
  if (code === 0 && isExisting && installation.result !== "same") {
    const { previous } = installation;
    if (previous && semver.lt(previous, version)) {
      print(["", `First read the steps for an update from ${previous}: node_modules/orrery/CHANGELOG.md`]);
    }
    print(["", "Review the update, then commit package.json, package-lock.json and vendor/:"]);
    print([`  cd ${shellWord(site)}`, `  ${orrery("preview")}`]);
  }
  return code;
}

/**
 * Drops the options that only affect a new site. The command line that created a site also updates it, so they are no
 * error.
 */
function withoutIneffective(site: string, given: InitOptions): { options: InitOptions; notes: string[] } {
  const ineffective = ineffectiveOptions(site, given);
  const omitted = ineffective.flatMap(({ keys }) => keys);
  return {
    options: { ...given, ...Object.fromEntries(omitted.map((key) => [key, undefined])) },
    notes: ineffective.map(({ keys, file }) => `ignored  --${keys.join(", --")}, because ${file} exists`),
  };
}

async function install(site: string, pack: typeof packClone): Promise<{ version: string; installation: Installation }> {
  const isNew = !existsSync(site);
  const stopped = new AbortController();
  const stop = () => stopped.abort();
  process.on("SIGINT", stop).on("SIGTERM", stop).on("SIGHUP", stop);
  try {
    return await withStaging(site, async (staging) => {
      process.stderr.write("packing Orrery\n");
      const tarball = await pack(join(staging, "package"), stopped.signal);
      process.stderr.write("installing it with npm\n");
      return { version: tarball.version, installation: await installTarball(site, tarball, staging, stopped.signal) };
    });
  } catch (error) {
    if (isNew && existsSync(site) && readdirSync(site).length === 0) rmdirSync(site);
    const state = existsSync(join(site, "node_modules/orrery")) ? "the site keeps its Orrery" : "nothing was installed";
    if (stopped.signal.aborted) throw new SetupInterrupted(`interrupted; ${state}`);
    throw new Error(`${messageOf(error)}\n${state}; fix the cause, then run the command again`);
  } finally {
    process.off("SIGINT", stop).off("SIGTERM", stop).off("SIGHUP", stop);
  }
}

function headline(site: string, version: string, { result, previous }: Installation): string {
  if (result === "same") return `${site} already has this build of Orrery ${version}.`;
  if (result === "installed" || !previous) return `Installed Orrery ${version} in ${site}.`;
  if (previous === version) return `Updated Orrery in ${site} to another build of ${version}.`;
  return `${semver.lt(version, previous) ? "Downgraded" : "Updated"} Orrery in ${site} from ${previous} to ${version}.`;
}

async function ignoredWarning(site: string, path: string): Promise<string[]> {
  if (!hasRepository(site)) return [];
  const result = await observe(() => gitInSite(site, ["check-ignore", "--quiet", path]));
  // Without Git on this machine, the user commits nothing from here.
  if (!result.isKnown || result.value.code !== 0) return [];
  return [`warning: Git ignores ${path}, so npm ci fails for colleagues and in CI; commit it with git add --force`];
}

function wordsOf(options: InitOptions): string[] {
  return Object.entries(options).flatMap(([key, values]) =>
    [values].flat().flatMap((value) => (value === true ? `--${key}` : value ? `--${key}=${value}` : [])),
  );
}

function print(lines: string[]): void {
  process.stdout.write(`${lines.join("\n")}\n`);
}
