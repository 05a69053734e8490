/** Turns messages into Markdown in which text from stack files cannot become markup, links or mentions. */
import { withSiteLocations } from "../../config/locations.ts";
import { printable } from "../../config/printable.ts";

function code(text: string): string {
  const line = printable(text).replaceAll("\n", " ");
  const ticks = "`".repeat(longestTicks(line) + 1);
  return line.includes("`") ? `${ticks} ${line} ${ticks}` : `${ticks}${line}${ticks}`;
}

export function codeBlock(text: string, language = "text"): string {
  const fence = "`".repeat(Math.max(3, longestTicks(text) + 1));
  return `${fence}${language}\n${printable(text)}\n${fence}`;
}

function longestTicks(text: string): number {
  return Math.max(0, ...(text.match(/`+/g) ?? []).map(({ length }) => length));
}

/**
 * Returns a message as one line. Text in backticks stays code, and each word that Markdown could interpret becomes
 * code.
 */
export function sentence(message: string): string {
  const words = printable(message).match(/(?<!\S)`[^`\n]+`(?=[,;:.)]*(?!\S))\S*|\S+/g) ?? [];
  const line = words.map(wordOf).join(" ");
  // At the start of a list item, these would begin another list.
  return line.replace(/^([-+=]+|\d+[.)])(?= |$)/, (mark) => code(mark));
}

function wordOf(word: string): string {
  if (word === "->") return "→";
  const [, before = "", core = "", after = ""] = /^(\(?)(.*?)([,;:.)?!]*)$/s.exec(word) ?? [];
  if (/^`[^`]+`$/.test(core)) return word;
  const isPlain = /^[\p{L}\p{N}'",./%+=()-]*$/u.test(core) && !/www\.|GH-\d/i.test(core);
  return isPlain ? word : `${before}${code(core)}${after}`;
}

/** Returns a list item. A message of several lines becomes a block below its first one. */
export function item(message: string): string {
  const [first = "", ...rest] = withSiteLocations(message).split("\n");
  const block = rest.length > 0 ? `\n${codeBlock(rest.join("\n")).replace(/^/gm, "  ")}` : "";
  return `- ${sentence(first)}${block}`;
}

export function table(head: string[], rows: string[][]): string {
  const lines = [head, head.map(() => "---"), ...rows];
  return lines.map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`).join("\n");
}
