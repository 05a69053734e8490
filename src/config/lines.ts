import { LineCounter } from "yaml";
import type { Position } from "./problem.ts";
import { withRecentResults } from "./recent-results.ts";

const linesOf = withRecentResults((text) => {
  const lines = new LineCounter();
  lines.addNewLine(0);
  for (const { index } of text.matchAll(/\n/g)) lines.addNewLine(index + 1);
  return lines;
});

export function lineAndColumn(text: string, offset: number): Omit<Position, "file"> {
  const { line, col } = linesOf(text).linePos(offset);
  return { line, column: col };
}
