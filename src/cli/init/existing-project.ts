/** Reads the files of other tools that `init` extends, and refuses projects that it would break. */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { stackFilesIn } from "../../config/load.ts";
import { readText } from "../../config/text-file.ts";
import { messageOf } from "../../model/message.ts";
import { fileBackend } from "../backend/cli.ts";
import { UsageError } from "../command-line/arguments.ts";
import { projectSettings } from "../project/project-settings.ts";
import { ignoredFiles } from "./templates.ts";

/** @throws UsageError if the folder has a Pulumi project in another language */
export function requireNodeProject(folder: string): void {
  const { runtime } = projectSettings(folder) as { runtime?: string | { name?: string } | null };
  const name = (typeof runtime === "string" ? runtime : runtime?.name) ?? "nodejs";
  if (name === "nodejs") return;
  throw new UsageError(`Pulumi.yaml has the runtime "${name}", but Orrery needs nodejs; use an empty folder`);
}

/** @throws UsageError if a new local backend could become the second one of the site */
export function requireLocalState(folder: string, hasCi: boolean): void {
  if (hasCi) throw new UsageError("--backend local cannot be used with --ci, because the workflows need the state too");
  if (process.env.PULUMI_BACKEND_URL)
    throw new UsageError("--backend local cannot be used while PULUMI_BACKEND_URL is set");
  const isEncrypted = (file: string) =>
    /^(encryptionsalt|secretsprovider):|\bsecure:/m.test(textOf(join(folder, file)));
  const trace =
    [".orrery/work", "vendor/images"].find((path) => existsSync(join(folder, path))) ??
    (existsSync(folder) ? stackFilesIn(folder) : []).find(isEncrypted);
  if (!trace) return;
  throw new UsageError(
    `--backend local would start an empty state, but ${trace} shows that the site has used a backend; omit the option`,
  );
}

/**
 * Returns the text to append to `.gitignore`, which is empty if the file has all lines.
 * @param backend URL of a new site's backend
 */
export function missingIgnores(folder: string, backend?: string, more: string[] = []): string {
  const file = join(folder, ".gitignore");
  // Git reads this file as bytes, so it can have any encoding.
  const text = existsSync(file) ? readFileSync(file, "latin1") : "";
  const missing = [...ignoredFiles, ...stateIgnores(folder, backend), ...more].filter(
    (line) => !text.split(/\r?\n/).includes(line),
  );
  return missing.length === 0 ? "" : `${/[^\n]$/.test(text) ? "\n" : ""}${missing.join("\n")}\n`;
}

/** A file backend inside the site has the keys of the clusters. Pulumi keeps all its files in `.pulumi`. */
function stateIgnores(folder: string, backend: string | undefined): string[] {
  const state = fileBackend(backend, folder)?.folder;
  return state && !relative(folder, state).startsWith("..") ? [".pulumi/", "damaged-*.json*"] : [];
}

/**
 * Returns the text of `package.json` with `"type": "module"`; undefined if it has that already.
 * @throws UsageError if that would change how existing code is loaded
 */
export function moduleManifest(folder: string): string | undefined {
  const manifest = manifestOf(folder);
  if (manifest.type === "module") return undefined;
  const [script] = scriptsIn(folder);
  if (script) {
    throw new UsageError(
      `Orrery needs "type": "module" in package.json, which can break ${script}; set it, or use an empty folder`,
    );
  }
  return `${JSON.stringify({ private: true, ...manifest, type: "module" }, undefined, 2)}\n`;
}

/** @throws UsageError if the file is not a JSON object */
export function manifestOf(folder: string): Record<string, unknown> {
  try {
    const manifest = JSON.parse(textOf(join(folder, "package.json")).trim() || "{}");
    if (typeof manifest === "object" && manifest !== null && !Array.isArray(manifest)) return manifest;
    throw new Error("expected an object");
  } catch (error) {
    throw new UsageError(`package.json cannot be read: ${messageOf(error)}`);
  }
}

/** Returns the files whose module type `package.json` decides. The files in `addons` are ES modules already. */
function scriptsIn(folder: string, path = ""): string[] {
  if (!existsSync(folder) || (path !== "" && existsSync(join(folder, path, "package.json")))) return [];
  return readdirSync(join(folder, path), { withFileTypes: true }).flatMap((entry) => {
    const file = join(path, entry.name);
    if (!entry.isDirectory()) return /\.[jt]sx?$/.test(file) ? [file] : [];
    return file === "addons" || /^(\.|node_modules$)/.test(entry.name) ? [] : scriptsIn(folder, file);
  });
}

export function textOf(file: string): string {
  return existsSync(file) ? readText(file) : "";
}
