import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Returns the stacks of a file backend that have resources. `stack init` and a preview leave empty ones. */
export function stacksInBackend(folder: string): string[] {
  const stacks = join(folder, ".pulumi", "stacks");
  const files = globSync(["*.json{,.gz,.zst}", "*/*.json{,.gz,.zst}"], { cwd: stacks });
  const names = files
    .filter((file) => hasResources(join(stacks, file)))
    .map((file) => file.replace(/^.*\/|\.json.*/g, ""));
  return [...new Set(names)].sort();
}

function hasResources(file: string): boolean {
  try {
    const { resources = [], pending_operations = [] } = JSON.parse(readFileSync(file, "utf8")).checkpoint.latest ?? {};
    return resources.length + pending_operations.length > 0;
  } catch {
    // Assume that a compressed or damaged state has resources.
    return true;
  }
}
