/** The package has all modules of Orrery in one file, which `tools/package/bundle.ts` builds. */
import { existsSync, readdirSync } from "node:fs";
import { createRequire } from "node:module";
import path from "node:path";
import { isCompiled, projectFolder } from "./places.js";

export const bundleName = "bundle.cjs";
export const bundleFile = path.join(projectFolder, bundleName);

/**
 * Lists the TypeScript modules below one of Orrery's folders. In the package, `require` finds them, but they are not files.
 * @param folder an absolute path, which need not exist
 * @returns relative to the folder
 */
export function modulesIn(folder: string): string[] {
  if (!isCompiled && !existsSync(folder)) return [];
  const prefix = `${path.relative(projectFolder, folder).replaceAll(path.sep, "/")}/`;
  const files = isCompiled
    ? Object.keys(createRequire(import.meta.url)(bundleFile).modules)
        .filter((name) => name.startsWith(prefix))
        .map((name) => name.slice(prefix.length))
    : readdirSync(folder, { recursive: true, encoding: "utf8" });
  return files.filter((file) => file.endsWith(".ts"));
}
