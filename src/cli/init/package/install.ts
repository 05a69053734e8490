/** Installs a tarball of Orrery in a site. Until the last step, the site keeps the package that it has. */
import { createHash } from "node:crypto";
import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync, renameSync, rmSync } from "node:fs";
import { join, normalize } from "node:path";
// biome-ignore lint/correctness/noUnresolvedImports: a CommonJS module
import semver from "semver";
import { oldestPulumi, pinnedPulumi, projectFolder } from "../../../setup/places.js";
import { runQuietly } from "../../../setup/run-quietly.ts";
import { writeAtomically } from "../../../util/write-atomically.ts";
import { runNpm } from "./npm.ts";
import type { Tarball } from "./pack.ts";
import { dependenciesOf, localPathOf, lockedPackages } from "./site-packages.ts";
import { copyManifests } from "./staging.ts";

const sdk = "@pulumi/pulumi";
const orreryPath = "node_modules/orrery";

/** The command of the installed package, relative to the site. */
export const installedCommand = `${orreryPath}/tools/orrery.js`;

export interface Installation {
  /** The tarball, relative to the site. */
  path: string;
  /** `same` if the site's `package.json` and lock file already had this tarball. */
  result: "installed" | "replaced" | "same";
  /** The version that the site had. */
  previous?: string;
  /** Changed files, and what the user must know. */
  lines: string[];
}

export async function installTarball(
  site: string,
  { file, version }: Tarball,
  staging: string,
  signal: AbortSignal,
): Promise<Installation> {
  const content = readFileSync(file);
  // With a new name for new content, the old lock file stays valid until it is replaced, and npm's cache cannot mix them up.
  const path = `vendor/orrery-${version}-${createHash("sha256").update(content).digest("hex").slice(0, 8)}.tgz`;
  const integrity = `sha512-${createHash("sha512").update(content).digest("base64")}`;
  const { orrery: source } = dependenciesOf(site);
  const locked = lockedPackages(site)[orreryPath];
  const isSame = source === `file:${path}` && locked?.integrity === integrity;
  const result = isSame ? "same" : source ? "replaced" : "installed";

  const newSdk = sdkToInstall(site);
  const copy = isSame && isInstalled(site, integrity) ? undefined : copyManifests(site, staging);
  if (copy) {
    writeAtomically(join(copy, path), content);
    await installIn(copy, [`./${path}`, ...newSdk], signal);
  }

  // Nothing from here on waits, so no signal handler runs between these steps.
  const lines = existsSync(join(site, path)) ? [] : [`created  ${path}`];
  writeAtomically(join(site, path), content);
  if (copy) lines.push(...moveInto(site, copy, staging));
  for (const old of oldTarballs(site, source).filter((each) => each !== path)) {
    rmSync(join(site, old));
    lines.push(`deleted  ${old}`);
  }
  if (copy && source && newSdk.length > 0) lines.push(`Installed ${newSdk}, which this version of Orrery needs.`);
  if (copy) lines.push(...scriptsNote(site));
  return { path, result, previous: locked?.version, lines };
}

/** npm writes this copy of the lock file after all packages. */
function isInstalled(site: string, integrity: string): boolean {
  const installed = lockedPackages(site, "node_modules/.package-lock.json")[orreryPath];
  return installed?.integrity === integrity && existsSync(join(site, installedCommand));
}

/** Returns the tested SDK if the site has none, or one that is too old. npm would select the newest, or fail. */
function sdkToInstall(site: string): string[] {
  const spec = dependenciesOf(site)[sdk];
  const version = lockedPackages(site)[`node_modules/${sdk}`]?.version ?? semver.valid(spec);
  return (version ? semver.lt(version, oldestPulumi()) : !spec) ? [`${sdk}@${pinnedPulumi()}`] : [];
}

async function installIn(copy: string, specs: string[], signal: AbortSignal): Promise<void> {
  // These override the user's settings, such as NODE_ENV=production, which would omit development packages.
  const flags = ["--save", "--save-exact", "--package-lock", "--include=dev"];
  await runNpm(copy, ["install", ...specs, ...flags], signal);
  const options = { cwd: copy, env: process.env, signal, what: "starting the new package" };
  await runQuietly(process.execPath, [installedCommand, "init", "--help"], options);
}

/** Moves what npm has written into the site. Returns a line for each changed file. */
function moveInto(site: string, copy: string, staging: string): string[] {
  const changed = ["package-lock.json", "package.json"].flatMap((name) => {
    const [from, to] = [join(copy, name), join(site, name)];
    if (!existsSync(to)) return { from, to, line: `created  ${name}` };
    return readFileSync(from).equals(readFileSync(to)) ? [] : { from, to: realpathSync(to), line: `changed  ${name}` };
  });
  const [current, old] = [join(site, "node_modules"), join(staging, "old-modules")];
  const hasModules = lstatSync(current, { throwIfNoEntry: false }) !== undefined;
  if (hasModules) renameSync(current, old);
  try {
    renameSync(join(copy, "node_modules"), current);
  } catch (error) {
    if (hasModules) renameSync(old, current);
    throw error;
  }
  for (const { from, to } of changed) renameSync(from, to);
  return changed.map(({ line }) => line);
}

/** Returns the tarball in `vendor` that the site has used, and those that `init` has named. Others belong to the user. */
function oldTarballs(site: string, source: string | undefined): string[] {
  const used = normalize(localPathOf(source) ?? "");
  return readdirSync(join(site, "vendor"))
    .map((name) => `vendor/${name}`)
    .filter((path) => /^vendor\/orrery-\d.*-[0-9a-f]{8}\.tgz$/.test(path) || (path === used && path.endsWith(".tgz")));
}

/** Orrery's dependencies work without their install scripts, but the site's own packages may not. */
function scriptsNote(site: string): string[] {
  const ofOrrery = lockedPackages(projectFolder);
  const names = Object.entries(lockedPackages(site))
    .filter(([path, { hasInstallScript }]) => hasInstallScript && !ofOrrery[path]?.hasInstallScript)
    .map(([path]) => path.replace(/.*node_modules\//, "") || "package.json");
  if (names.length === 0) return [];
  return [`warning: the install scripts of ${names.join(", ")} were not run; if you need them, run npm ci in the site`];
}
