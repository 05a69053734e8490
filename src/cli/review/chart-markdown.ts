/** Formats the changes of charts for a pull request. All text from a chart is inside code blocks. */
import type { ReleaseChanges } from "../../model/chart-changes.ts";
import { type ChartText, chartTexts } from "../../model/chart-text.ts";
import { codeBlock } from "./markdown-text.ts";

const longestLine = 400;

/** @param mostLines for each chart */
export function chartSummary(releases: readonly ReleaseChanges[], mostLines: number): string[] {
  const texts = chartTexts(releases, false);
  return texts.length > 0 ? ["**Charts**", blockOf(texts, mostLines)] : [];
}

/** @param mostLines for each chart */
export function foldedFields(releases: readonly ReleaseChanges[], mostLines: number): string[] {
  const changed = releases.filter(({ objects }) => objects.length > 0);
  if (changed.length === 0) return [];
  const block = blockOf(chartTexts(changed, true), mostLines);
  return [`<details><summary>Objects and fields of the charts</summary>\n\n${block}\n\n</details>`];
}

function blockOf(texts: ChartText[], mostLines: number): string {
  const parts = texts.map(({ title, lines }) => {
    const omitted = lines.length - mostLines;
    const more = omitted > 0 ? [`  ${omitted} more; \`orrery preview --verbose\` shows all lines`] : [];
    return [title, ...lines.slice(0, mostLines).map(shortened), ...more, ...(lines.length > 0 ? [""] : [])].join("\n");
  });
  return codeBlock(parts.join("\n").trimEnd(), "diff");
}

function shortened(line: string): string {
  return line.length > longestLine ? `${line.slice(0, longestLine)}...` : line;
}
