/** Ranks the pages for the search by their entries in the index of the manual. */
import { root } from "./addresses.ts";
import { entriesIn, sidebarOf } from "./sidebar.ts";

/** Pagefind's default is 1. These parts mention nearly every term, and would otherwise come before the guides. */
const partWeights: Record<string, number> = { Reference: 0.5, Development: 0.25 };

const entries = sidebarOf(root).flatMap((part) => entriesIn(part).map((entry) => ({ ...entry, part: part.label })));

/** Returns the Markdown of a page with its summary from the index as a subtitle, and with the weight of its part. */
export function withSearchWeights(markdown: string, file: string): string {
  const entry = entries.find((each) => each.file === file);
  if (!entry) return markdown;
  const weight = partWeights[entry.part];
  const subtitle = entry.summary.replace(/^[a-z]/, (letter) => letter.toUpperCase());
  if (weight) return block(`data-pagefind-weight="${weight}"`, block('class="subtitle"', subtitle) + markdown);
  // A weight in the text is not enough for frequent words such as "cluster". Pagefind scores metadata separately.
  return block('class="subtitle" data-pagefind-meta="summary"', subtitle) + markdown;
}

function block(attributes: string, markdown: string): string {
  return `<div ${attributes}>\n\n${markdown}\n\n</div>\n\n`;
}
