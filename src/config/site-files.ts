/** Validates the relative paths in a stack file, and reads the local Helm charts that it refers to. */

import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { isAbsolute, join, matchesGlob, posix } from "node:path";
import type { Problem } from "./problem.ts";
import { readText } from "./text-file.ts";

/** Largest chart in bytes, and the most files in it. Helm stores a chart in a Secret of 1 MiB, after compressing it. */
const chartLimits = { bytes: 16 * 2 ** 20, files: 5000 };

/** Contents by their paths in the folder, sorted; or why the folder cannot be read. */
export interface ChartFolder {
  files?: Map<string, Buffer>;
  problem?: string;
}

/** Returns the usual spelling of a path from a stack file, or why it is not allowed. */
export function sitePath(name: unknown): { path: string; problem?: Omit<Problem, "path"> } {
  const path = typeof name === "string" ? posix.normalize(name.replaceAll("\\", "/")) : "";
  // `.orrery`, `components` and `vendor` are refused, because the Orrery CLI copies the files into a folder in which
  // these names are its own links.
  if (!/^(\.?\/?$|(\.\.|\.orrery|components|vendor)(\/|$))/.test(path) && !isAbsolute(path)) return { path };
  const allowed = "a relative path in the folder of the stack file, outside of components and vendor";
  return { path, problem: { value: name, message: "is not a valid file name", allowed } };
}

/** Reads the files that `helm package` would pack. Text has no byte order mark and ends its lines with LF, on all systems. */
export function readChartFolder(folder: string): ChartFolder {
  try {
    if (!existsSync(folder)) return { problem: "does not exist" };
    if (!statSync(folder).isDirectory()) return { problem: "is not a folder; unpack an archive first" };
    if (!existsSync(join(folder, "Chart.yaml"))) return { problem: "has no Chart.yaml" };
    return { files: filesIn(folder, ignoreRules(folder)) };
  } catch (error) {
    const { code, message, path } = error as NodeJS.ErrnoException;
    return {
      problem: code ? `cannot be read: ${code} for ${path?.slice(folder.length + 1) || "the folder"}` : message,
    };
  }
}

function filesIn(folder: string, rules: readonly string[]): Map<string, Buffer> {
  const files = new Map<string, Buffer>();
  let bytes = 0;
  const visit = (below: string): void => {
    for (const path of readdirSync(join(folder, below))
      .sort()
      .map((name) => posix.join(below, name))) {
      if (isIgnored(path, false, rules)) continue;
      const found = statSync(join(folder, path));
      if (found.isDirectory() && !isIgnored(path, true, rules)) visit(path);
      if (!found.isFile()) continue;
      bytes += found.size;
      if (bytes > chartLimits.bytes || files.size >= chartLimits.files) {
        throw new Error(
          `has more than 16 MiB or ${chartLimits.files} files; list those that it does not need in .helmignore`,
        );
      }
      files.set(path, withUsualLines(readFileSync(join(folder, path))));
    }
  };
  visit("");
  return files;
}

/** Source: helm.sh/docs/chart_template_guide/helm_ignore_file. Helm always ignores hidden templates. */
function ignoreRules(folder: string): string[] {
  const file = join(folder, ".helmignore");
  const lines = existsSync(file) ? readText(file).split("\n") : [];
  const rules = lines.map((line) => line.trim()).filter((line) => line !== "" && !line.startsWith("#"));
  const unsupported = rules.find((rule) => rule.startsWith("!") || rule.includes("**"));
  if (unsupported) throw new Error(`has the rule ${unsupported} in .helmignore, where ! and ** are not supported`);
  return [".git", "templates/.?*", ...rules];
}

function isIgnored(path: string, isFolder: boolean, rules: readonly string[]): boolean {
  // Dots are replaced before matching, because the wildcards of Node.js, unlike Helm's, do not match a leading dot.
  const undotted = (text: string) => text.replaceAll(".", "\u0001");
  return rules.some((rule) => {
    const pattern = rule.replace(/\/$/, "");
    if (pattern !== rule && !isFolder) return false;
    return matchesGlob(
      undotted(pattern.includes("/") ? path : posix.basename(path)),
      undotted(pattern.replace(/^\//, "")),
    );
  });
}

function withUsualLines(content: Buffer): Buffer {
  if (content.includes(0)) return content;
  try {
    return Buffer.from(new TextDecoder("utf-8", { fatal: true }).decode(content).replaceAll("\r\n", "\n"));
  } catch {
    return content;
  }
}
