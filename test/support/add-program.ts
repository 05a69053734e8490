import { copyFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";

const project = join(import.meta.dirname, "../..");

/** Adds the program to a folder with stack files, so that the Pulumi CLI can run there. */
export function addProgram(folder: string): void {
  // A copy, because it reads the stack files in its own folder.
  copyFileSync(join(project, "index.ts"), join(folder, "index.ts"));
  for (const name of ["components", "node_modules", "package.json", "stacks", "tools"]) {
    symlinkSync(join(project, name), join(folder, name));
  }
}
