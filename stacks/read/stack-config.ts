import { readFileSync } from "node:fs";
import { join } from "node:path";
import { stackFileName } from "../../config/index.ts";
import { withIndentedQuotes } from "../../config/stack-yaml.ts";
import { parseYaml } from "../../config/yaml-errors.ts";

/** Returns `config` of a stack file as it is written; empty if the file cannot be read. */
export function writtenConfig(folder: string, stack: string): Record<string, unknown> {
  try {
    const text = readFileSync(join(folder, stackFileName(stack)), "utf8");
    return parseYaml(withIndentedQuotes(text), { merge: true }).config ?? {};
  } catch {
    return {};
  }
}
