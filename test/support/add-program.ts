import { copyFileSync, existsSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";

const project = join(import.meta.dirname, "../..");

/**
 * Adds the program to a folder with stack files, so that the Pulumi CLI can run there. It replaces an earlier one.
 * @param checkout of the release that runs. @default this one
 */
export function addProgram(folder: string, checkout = project): void {
  // A copy, because it reads the stack files in its own folder.
  copyFileSync(join(checkout, "index.ts"), join(folder, "index.ts"));
  // Version 2.0 has `stacks` instead of `src`.
  for (const name of ["components", "node_modules", "package.json", "src", "stacks", "tools"]) {
    rmSync(join(folder, name), { force: true });
    if (existsSync(join(checkout, name))) symlinkSync(join(checkout, name), join(folder, name));
  }
}
