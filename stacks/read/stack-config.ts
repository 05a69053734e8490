import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { stackFileName } from "../../config/index.ts";

/** Returns `config` of a stack file as it is written; empty if the file cannot be read. */
export function writtenConfig(folder: string, stack: string): Record<string, unknown> {
  try {
    return parse(readFileSync(join(folder, stackFileName(stack)), "utf8"), { merge: true }).config ?? {};
  } catch {
    return {};
  }
}
