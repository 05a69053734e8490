import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";

/** Average size of the inputs of a node's resources. */
const bytesEach = 5000;

/**
 * Returns the duration of a preview without changes, with resources that do nothing, in milliseconds. The preview has
 * its own process, as for the program. The first call for a folder deploys the resources.
 */
export function measureFloorMs(folder: string, resources: number): number {
  const run = (verb: string) => {
    const program = join(import.meta.dirname, "floor-program.ts");
    const args = [program, verb, folder, String(resources), String(bytesEach)];
    const result = spawnSync(process.execPath, args, { encoding: "utf8" });
    if (result.status !== 0) throw new Error(`the bare program failed: ${result.stderr}`);
    return Number(result.stdout);
  };
  if (!existsSync(folder)) run("up");
  return run("preview");
}
