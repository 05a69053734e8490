import { readFileSync } from "node:fs";
import { join } from "node:path";
import { stackFileName } from "../../config/index.ts";
import { parseStackYaml } from "../../config/stack-yaml.ts";

/** Returns `config` of a stack file as it is written; empty if the file cannot be read. */
export function writtenConfig(folder: string, stack: string): Record<string, unknown> {
  try {
    return parseStackYaml(readFileSync(join(folder, stackFileName(stack)), "utf8")).config ?? {};
  } catch {
    return {};
  }
}
