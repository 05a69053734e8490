/** Builds the package once for all workers of a run. It has no type declarations, and uses this repository's dependencies. */
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, realpathSync, renameSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { projectFolder } from "../../src/setup/places.js";
import { runFolder } from "./run-folder.ts";

const installed = "node_modules/orrery";

/** Whether this run tests the package's bundle instead of the sources. */
export const testsBundle = Boolean(process.env.ORRERY_TEST_BUNDLE);

/** Returns the file of a program or a public module, such as `src/cli/main.ts`, for use in another process. */
export function testedFile(source: string): string {
  return testsBundle ? join(builtPackage(), "dist", source.replace(/\.ts$/, ".js")) : join(projectFolder, source);
}

/** Returns the folder of the package. */
export function builtPackage(): string {
  const folder = join(realpathSync(runFolder()), "package");
  if (!existsSync(folder)) {
    const temporary = mkdtempSync(`${folder}-`);
    build(join(temporary, installed));
    try {
      renameSync(temporary, folder);
    } catch (error) {
      // Another worker can have finished first.
      if (!existsSync(folder)) throw error;
    }
  }
  return join(folder, installed);
}

function build(folder: string): void {
  for (const name of ["package.json", "tools/orrery.js", "config/stack.schema.json"]) {
    cpSync(join(projectFolder, name), join(folder, name));
  }
  for (const name of ["node_modules", "docs", "examples"]) symlinkSync(join(projectFolder, name), join(folder, name));
  const code = 'require("./tools/package/dist.ts").writeDist(process.argv[1])';
  execFileSync(process.execPath, ["--eval", code, join(folder, "dist")], { cwd: projectFolder });
}
