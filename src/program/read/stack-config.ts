import { join } from "node:path";
import { stackFileName } from "../../config/index.ts";
import { stackContent } from "../../config/stack-yaml.ts";
import { readText } from "../../config/text-file.ts";

/** Returns `config` of a stack file as it is written; empty if the file cannot be read. */
export function writtenConfig(folder: string, stack: string): Record<string, unknown> {
  try {
    const text = readText(join(folder, stackFileName(stack)));
    return stackContent(text).config ?? {};
  } catch {
    return {};
  }
}
