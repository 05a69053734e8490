/** Stages an installation in a copy of the site's manifests, because npm does not update `node_modules` atomically. */
import { cpSync, existsSync, mkdirSync, readdirSync, realpathSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isRunning } from "../../../util/is-running.ts";
import { manifestOf, moduleManifest } from "../existing-project.ts";
import { dependenciesOf, localPathOf, lockedPackages } from "./site-packages.ts";

/** Runs `work` with an empty folder inside the site, from which files can be renamed. Git ignores that folder. */
export async function withStaging<T>(site: string, work: (folder: string) => Promise<T>): Promise<T> {
  const parent = join(site, ".orrery-install");
  const folder = join(parent, String(process.pid));
  removeUnused(parent);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(parent, ".gitignore"), "*\n");
  try {
    return await work(folder);
  } finally {
    removeUnused(parent);
  }
}

/** Removes the folders of this process and of killed ones. */
function removeUnused(parent: string): void {
  const runs = existsSync(parent) ? readdirSync(parent).filter((name) => /^\d+$/.test(name)) : [];
  const unused = runs.filter((pid) => Number(pid) === process.pid || !isRunning(Number(pid)));
  try {
    for (const name of unused.length === runs.length ? [...unused, ""] : unused) {
      rmSync(join(parent, name), { recursive: true, force: true, maxRetries: 5 });
    }
  } catch {
    // The npm of a stopped run can still be writing. The next run removes the rest.
  }
}

/**
 * Copies the files that npm reads. The copy repeats the site's whole path, so that a source such as `file:../library`
 * keeps its entry in the lock file and its link in `node_modules`.
 * @returns the copy
 */
export function copyManifests(site: string, staging: string): string {
  const real = realpathSync(site);
  const copy = join(staging, "root", real);
  mkdirSync(copy, { recursive: true });
  const take = (path: string) => {
    if (existsSync(join(real, path))) cpSync(join(real, path), join(copy, path), { dereference: true });
  };
  for (const file of ["package.json", "package-lock.json", ".npmrc"]) take(file);
  const asModule = moduleManifest(site);
  if (asModule) writeFileSync(join(copy, "package.json"), asModule);

  const locked = lockedPackages(site);
  for (const path of localSources(site).filter((each) => existsSync(join(real, each)))) {
    if (!statSync(join(real, path)).isDirectory()) take(path);
    else {
      for (const program of Object.values(locked[path]?.bin ?? {})) take(join(path, program));
      mkdirSync(join(copy, path), { recursive: true });
      writeFileSync(join(copy, path, "package.json"), withoutPrepare(manifestOf(join(real, path))));
    }
  }
  return copy;
}

/** Returns the folders and tarballs from which the site installs other packages than Orrery, relative to it. */
function localSources(site: string): string[] {
  const { orrery: _, ...others } = dependenciesOf(site);
  const { "node_modules/orrery": orrery, ...locked } = lockedPackages(site);
  const folders = Object.keys(locked).filter((path) => path && !path.includes("node_modules/"));
  const specs = [...Object.values(others), ...Object.values(locked).map(({ resolved }) => resolved)];
  return [...folders.filter((path) => path !== orrery?.resolved), ...specs.flatMap((spec) => localPathOf(spec) ?? [])];
}

/** npm 10 runs this script of a local folder despite `--ignore-scripts`, and the copy has no sources. */
function withoutPrepare(manifest: { scripts?: object }): string {
  return JSON.stringify({ ...manifest, scripts: { ...manifest.scripts, prepare: undefined } });
}
