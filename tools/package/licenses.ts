import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";

/**
 * Returns the licenses and notices of the packages that files belong to, and of their dependencies, because some packages
 * are bundles themselves.
 * @param root of the project
 * @param files relative to it
 * @throws Error if a package neither has a license file nor declares a license
 */
export function licenseText(root: string, files: string[]): string {
  const { packages } = JSON.parse(readFileSync(path.join(root, "package-lock.json"), "utf8"));
  const folders = new Set(files.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []));
  for (const folder of folders) {
    for (const name of Object.keys(packages[folder].dependencies ?? {})) {
      let parent = folder;
      while (parent !== "." && !packages[`${parent}/node_modules/${name}`]) parent = path.posix.dirname(parent);
      folders.add(path.posix.join(parent, "node_modules", name));
    }
  }
  const sections = [...folders].sort().map((folder) => sectionOf(path.join(root, folder)));
  return ["Orrery's bundle contains code of the following packages.\n", ...new Set(sections)].join("\n");
}

/** @param folder of a package */
function sectionOf(folder: string): string {
  const read = (file: string) => readFileSync(path.join(folder, file), "utf8").trim();
  const { name, version, license, author } = JSON.parse(read("package.json"));
  const files = readdirSync(folder).filter((file) => /^(licen[sc]e|copying|notice)\b/i.test(file));
  if (files.length === 0 && !license) throw new Error(`cannot bundle ${name} ${version}: it has no license file`);
  const declared = `The package has no license file. It declares the license ${license}, and the author ${author?.name ?? author ?? "unknown"}.`;
  return `===== ${name} ${version} (${license}) =====\n\n${files.sort().map(read).join("\n\n") || declared}\n`;
}
