/** Settings with which every later `npm ci` and `npm install` of a site installs what it has now. */
import { join } from "node:path";
import { manifestOf, textOf } from "./existing-project.ts";

const sdk = "@pulumi/pulumi";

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
  const { version } = manifestOf(join(folder, "node_modules", sdk));
  if (!version || specOf(manifest, sdk)) return changed;
  const key = manifest.devDependencies?.orrery ? "devDependencies" : "dependencies";
  return `${JSON.stringify({ ...manifest, [key]: { [sdk]: version, ...manifest[key] } }, undefined, 2)}\n`;
}
