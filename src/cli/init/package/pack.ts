import { cpSync, mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { basename, join, sep } from "node:path";
import { projectFolder } from "../../../setup/places.js";
import { runQuietly } from "../../../setup/run-quietly.ts";
import { manifestOf } from "../existing-project.ts";
import { runNpm } from "./npm.ts";

export interface Tarball {
  file: string;
  version: string;
}

type Manifest = { version: string; files: string[]; bundleDependencies?: string[] };

/** Returns the folder of the package that contains a path of the clone, such as `examples`. */
export function packedFolderOf(path: string): string | undefined {
  const { files } = manifestOf(projectFolder) as Manifest;
  return files.find((name) => `${path}${sep}`.startsWith(`${join(projectFolder, name)}${sep}`));
}

/**
 * Packs the clone. It works in a new folder, so that it never changes the clone, and two runs share no files.
 * @param folder must not exist
 */
export async function packClone(folder: string, signal: AbortSignal): Promise<Tarball> {
  // npm 10 would run `prepare` despite `--ignore-scripts`.
  const { scripts: _, ...manifest } = manifestOf(projectFolder);
  const { version, files, bundleDependencies = [] } = manifest as Manifest;
  mkdirSync(folder);
  writeFileSync(join(folder, "package.json"), `${JSON.stringify(manifest, undefined, 2)}\n`);
  const sources = files.filter((name) => name !== "dist" && !name.startsWith("!"));
  const bundled = bundleDependencies.map((name) => `node_modules/${name}`);
  for (const name of ["README.md", "LICENSE", ...sources, ...bundled]) {
    const filter = (path: string) => ![".orrery", "node_modules"].includes(basename(path));
    cpSync(realpathSync(join(projectFolder, name)), join(folder, name), { recursive: true, filter });
  }
  const build = [join(projectFolder, "tools/build.js"), join(folder, "dist")];
  await runQuietly(process.execPath, build, { cwd: projectFolder, env: process.env, signal, what: "compiling Orrery" });
  await runNpm(folder, ["pack", "--pack-destination=."], signal);
  return { file: join(folder, `orrery-${version}.tgz`), version };
}
