/** Shows the old and the new value of a field of a Kubernetes object. */
import type { FieldChange, ObjectChange } from "./chart-changes.ts";

/** Old and new values that are longer together get their own lines. */
const inlineLength = 80;

/** The comparison needs memory for each pair of lines. Beyond this number, all lines count as changed. */
const mostPairs = 4_000_000;

/** Longer lines of a value are cut. */
const longestLine = 160;

/** Returns the lines for an object's changes. An added or removed map or list is shown once, in place of its fields. */
export function objectLines({ fields, blocks = [] }: ObjectChange): string[] {
  const blockOf = (field: FieldChange): FieldChange | undefined =>
    blocks.find(({ path }) => field.path.startsWith(path) && /[.[]/.test(field.path.charAt(path.length)));
  return [...new Set(fields.map((field) => blockOf(field) ?? field))].flatMap(fieldLines);
}

/** Returns the lines for one field. Paths in the schema of a CRD omit `openAPIV3Schema` and `properties`. */
export function fieldLines({ path: fullPath, before, after }: FieldChange): string[] {
  const path = fullPath.includes(".openAPIV3Schema")
    ? fullPath.replace(/\.(openAPIV3Schema|properties)(?=\.)/g, "")
    : fullPath;
  const both = `${before ?? ""}${after ?? ""}`;
  if (both.length <= inlineLength && !both.includes("\n")) {
    const [old, next] = [before, after].map((text) => (text === "" ? '""' : (text ?? "(none)")));
    return [`    ${path}: ${old} -> ${next}`];
  }
  return [`    ${path}:`, ...changedLines(before?.split("\n") ?? [], after?.split("\n") ?? [])];
}

/** Returns the removed and added lines, each with one unchanged line before and after it. */
function changedLines(before: string[], after: string[]): string[] {
  const lines = comparedLines(before, after);
  const [removed = [], added = []] = ["-", "+"].map((mark) => lines.filter((line) => line[0] === mark));
  const counterpart = (line: string): string | undefined =>
    added[removed.indexOf(line)] ?? removed[added.indexOf(line)];
  const isShown = (index: number): boolean => [-1, 0, 1].some((step) => /^[-+]/.test(lines[index + step] ?? ""));
  return lines.flatMap((line, index) => {
    if (isShown(index))
      return `${line[0]}     ${line.length > longestLine ? excerpt(line.slice(1), counterpart(line)?.slice(1)) : line.slice(1)}`;
    return index > 0 && isShown(index - 1) ? "      ..." : [];
  });
}

/** Cuts a line around its first difference from another one. */
function excerpt(line: string, other = ""): string {
  let same = 0;
  while (same < line.length && line[same] === other[same]) same++;
  const start = same < longestLine / 2 ? 0 : same - longestLine / 4;
  const end = start + longestLine;
  return `${start > 0 ? "..." : ""}${line.slice(start, end)}${end < line.length ? "..." : ""}`;
}

/** Marks each line with `-`, `+` or a space. The unchanged lines are the longest common subsequence. */
function comparedLines(before: string[], after: string[]): string[] {
  if (before.length * after.length > mostPairs)
    return [...before.map((line) => `-${line}`), ...after.map((line) => `+${line}`)];
  const width = after.length + 1;
  const lengths = new Uint16Array((before.length + 1) * width);
  const common = (old: number, next: number): number => lengths[old * width + next] ?? 0;
  for (let old = before.length - 1; old >= 0; old--) {
    for (let next = after.length - 1; next >= 0; next--) {
      lengths[old * width + next] =
        before[old] === after[next]
          ? common(old + 1, next + 1) + 1
          : Math.max(common(old + 1, next), common(old, next + 1));
    }
  }
  const lines: string[] = [];
  for (let old = 0, next = 0; old < before.length || next < after.length;) {
    if (before[old] === after[next]) {
      lines.push(` ${before[old++]}`);
      next++;
    } else if (old < before.length && common(old + 1, next) === common(old, next)) lines.push(`-${before[old++]}`);
    else lines.push(`+${after[next++]}`);
  }
  return lines;
}
