import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";

/**
 * Deletes incomplete metadata files of a killed engine. A file backend stores one next to every state file, and an
 * incomplete one makes the state unreadable ("failed to load checkpoint: EOF"). They do not contain required data.
 */
export function removeTornSidecars(folder: string, project: string, stack: string): string[] {
  const stacks = join(folder, ".pulumi", "stacks", project);
  if (!existsSync(stacks)) return [];
  const torn = readdirSync(stacks)
    .filter((name) => name.startsWith(`${stack}.json`) && name.endsWith(".attrs"))
    .map((name) => join(stacks, name))
    .filter((file) => !isWhole(readFileSync(file, "utf8")));
  for (const file of torn) rmSync(file);
  return torn;
}

function isWhole(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
