/** Writes the npm settings and the Pulumi SDK version with which later installs in a site get the same packages. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "../../model/message.ts";
import { npmCommand } from "../../setup/npm.ts";
import { pinnedPulumi } from "../../setup/places.js";
import { runQuietly } from "../../setup/run-quietly.ts";
import { manifestOf, textOf } from "./existing-project.ts";

const sdk = "@pulumi/pulumi";
const installTimeoutMs = 120_000;

/** By default, npm repeats each failed request for 70 seconds, and waits 5 minutes for a silent server. */
const impatient = ["--prefer-offline", "--fetch-retries=0", "--fetch-timeout=10000", "--no-update-notifier"];

type Manifest = Partial<Record<"dependencies" | "devDependencies", Record<string, string>>>;

function specOf({ dependencies, devDependencies }: Manifest, name: string): string | undefined {
  return dependencies?.[name] ?? devDependencies?.[name];
}

/** Returns the text to append to `.npmrc`; empty if Orrery's source needs no setting, or the user has chosen one. */
export function missingNpmSettings(folder: string): string {
  const setting = settingFor(specOf(manifestOf(folder), "orrery") ?? "");
  const text = textOf(join(folder, ".npmrc"));
  if (!setting || new RegExp(`^\\s*${setting}\\s*=`, "m").test(text)) return "";
  // With the stricter value `root`, npm 11.11 and 11.12 also refuse direct dependencies.
  return `${/[^\n]$/.test(text) ? "\n" : ""}# Without this, npm 12 refuses to install Orrery from its URL.\n${setting}=all\n`;
}

function settingFor(spec: string): string | undefined {
  if (/^(git(\+\w+|hub|lab)?:|bitbucket:|git@|\w[\w.-]*\/[\w.-]+(#|$))|\.git(#|$)/.test(spec)) return "allow-git";
  return /^https?:/.test(spec) ? "allow-remote" : undefined;
}

/**
 * Pins the SDK that npm has installed for Orrery, unless the project names a version. With another version, `npm ci`
 * would refuse the lock file.
 * @param changed text of `package.json` that is not written yet
 * @returns the text to write; undefined if nothing changes
 */
export function withPinnedSdk(folder: string, changed: string | undefined): string | undefined {
  const manifest: Manifest = changed ? JSON.parse(changed) : manifestOf(folder);
  const version = installedSdk(folder);
  if (!version || specOf(manifest, sdk)) return changed;
  const key = manifest.devDependencies?.orrery ? "devDependencies" : "dependencies";
  return `${JSON.stringify({ ...manifest, [key]: { [sdk]: version, ...manifest[key] } }, undefined, 2)}\n`;
}

function installedSdk(folder: string): string | undefined {
  const { version } = manifestOf(join(folder, "node_modules", sdk));
  return typeof version === "string" ? version : undefined;
}

/** Returns whether npm, and not the user, has selected another SDK than the one that Orrery was tested with. */
export function hasUntestedSdk(folder: string): boolean {
  const version = installedSdk(folder);
  return version !== undefined && version !== pinnedPulumi() && !specOf(manifestOf(folder), sdk);
}

/**
 * Replaces the SDK with the tested one, because `src/operations/sdk-patches` can refuse a newer one. An exact peer dependency
 * would do the same, but npm would then refuse to update Orrery in a site that has a newer SDK.
 * @returns lines for the user. A failure is only a warning, because the site remains complete
 */
export async function installTestedSdk(folder: string, env: NodeJS.ProcessEnv = process.env): Promise<string[]> {
  const spec = `${sdk}@${pinnedPulumi()}`;
  const warning = `warning: Orrery was tested with ${spec}, and can refuse the installed ${installedSdk(folder)}`;
  if (!existsSync(join(folder, "package-lock.json"))) {
    return ["", `${warning}; install the tested version with your package manager`];
  }
  const npm = npmCommand(env);
  // Without `--include`, NODE_ENV=production would delete the user's development packages.
  const flags = ["--prefix=.", "--include=dev", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  const options = { cwd: folder, env, signal: AbortSignal.timeout(installTimeoutMs), what: "npm install" };
  process.stderr.write(`installing ${spec}, the SDK that Orrery was tested with\n`);
  try {
    await runQuietly(npm.file, [...npm.args, "install", "--save-exact", spec, ...flags, ...impatient], options);
    return ["changed  package-lock.json"];
  } catch (error) {
    return ["", messageOf(error), `${warning}; run: npm install --save-exact ${spec}`];
  }
}
