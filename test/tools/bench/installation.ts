import { execFileSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { projectFolder } from "../../../src/setup/places.js";

/** Removes the variables that `npm run` has added to those of a user's shell, such as the repository's compile cache. */
export function useShellEnvironment(): void {
  for (const name of Object.keys(process.env)) {
    if (/^(npm_(?!config_(registry|cache))|INIT_CWD|NODE_COMPILE_CACHE)/.test(name)) delete process.env[name];
  }
}

/** Packs this repository into a folder, and returns the path of the tarball. */
export function pack(folder: string): string {
  try {
    return join(folder, npm(projectFolder, "pack", "--silent", "--pack-destination", folder).trim());
  } finally {
    rmSync(join(projectFolder, "dist"), { recursive: true, force: true });
  }
}

/** Installs the package once for all sites in a folder, without the scripts that download plugins. */
export function install(folder: string, tarball: string): void {
  writeFileSync(join(folder, "package.json"), JSON.stringify({ type: "module" }));
  npm(folder, "install", "--ignore-scripts", "--prefer-offline", "--no-audit", "--no-fund", tarball);
}

function npm(cwd: string, ...args: string[]): string {
  return execFileSync("npm", args, { cwd, encoding: "utf8" });
}
