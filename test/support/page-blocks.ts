/** Reads the code blocks of the manual's pages. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { projectFolder } from "../../src/setup/places.js";

/** Returns the first block that contains the text, without indentation. @param page name of a file in `docs` */
export function blockWith(page: string, text: string): string {
  const markdown = readFileSync(join(projectFolder, "docs", page), "utf8");
  const blocks = [...markdown.matchAll(/^( *)```\w*\n(.*?)^\1```/gms)].map(([, indent, code = ""]) =>
    code.replaceAll(new RegExp(`^${indent}`, "gm"), ""),
  );
  return blocks.find((block) => block.includes(text)) ?? assert.fail(`${page} has no block with ${text}`);
}
