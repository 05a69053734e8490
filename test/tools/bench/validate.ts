/** Measures `validate` for the stack files at the top of the repository. */
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { stackFilesIn } from "../../../src/config/load.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { median } from "./numbers.ts";
import { cpuTimeIn } from "./processes.ts";

/** Returns the CPU time of all its processes, in milliseconds. @param installed folder with the package */
export function measureValidate(installed: string, runs: number): number {
  const cwd = join(installed, "validate");
  mkdirSync(cwd, { recursive: true });
  for (const file of ["Pulumi.yaml", ...stackFilesIn(projectFolder)])
    copyFileSync(join(projectFolder, file), join(cwd, file));
  const spentMs = () => cpuTimeIn(readFileSync("/proc/self/stat", "utf8")).childrenMs;
  const run = () => {
    const before = spentMs();
    execFileSync(join(installed, "node_modules", ".bin", "orrery"), ["validate"], { cwd });
    return spentMs() - before;
  };
  // The first run fills the compile cache.
  run();
  return median(Array.from({ length: runs }, run));
}
