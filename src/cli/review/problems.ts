/** Formats what has stopped a review before any stack. */

import { withSiteLocations } from "../../config/locations.ts";
import { ConfigError, describe } from "../../config/problems.ts";
import { messageOf } from "../../model/message.ts";
import { truncateList } from "../../model/truncate-list.ts";
import { item } from "./markdown-text.ts";

export function problemMarkdown(error: unknown): string {
  return error instanceof ConfigError
    ? problemsMarkdown(error.problems.map(describe))
    : listed("the preview has failed", [messageOf(error)]);
}

/** @param lines one for each problem in the configuration */
export function problemsMarkdown(lines: string[]): string {
  if (lines.length === 0) return "## Orrery: the stack files are valid\n";
  return listed(`${lines.length} ${lines.length === 1 ? "problem" : "problems"} in the configuration`, lines);
}

function listed(title: string, lines: string[]): string {
  const items = lines.map((line) => item(withSiteLocations(line).slice(0, 500)));
  return `## Orrery: ❌ ${title}\n\n${truncateList(items, 50, { label: (more) => `- ${more}` }).join("\n")}\n`;
}
