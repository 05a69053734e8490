/** Fits text for people to a terminal. Logs and pipes get it unchanged, with one message in each line. */
import { styleText } from "node:util";
import { wrap } from "./wrap.ts";

type Style = Parameters<typeof styleText>[0];

export type Output = Partial<Pick<NodeJS.WriteStream, "isTTY" | "columns" | "hasColors">>;

/** The parts of a line that stand out. They also have their own words, so colors are not required. */
const emphases: [RegExp, Style][] = [
  [/^ *(refused|error|problem|data loss|device loss):|^\S+: the change is refused/, ["bold", "red"]],
  [/^ *(- delete|± replace) .*/s, "red"],
  [/\b\d+ (to delete|to replace|deleted|replaced)\b/g, "red"],
  [/^ *(warning|could not be checked|overridden|overrides in force):/, "yellow"],
];

export function forScreen(text: string, output: Output = process.stdout): string {
  const { isTTY, columns } = output;
  if (!isTTY || !columns) return text;
  const styles = output.hasColors?.() ? emphases : [];
  return text.replace(/^.+$/gm, (line) =>
    styles.reduce(
      (styled, [pattern, style]) =>
        styled.replace(pattern, (part) => styleText(style, part, { validateStream: false })),
      wrap(line, columns),
    ),
  );
}

export function printError(text: string): void {
  process.stderr.write(forScreen(`error: ${text}`, process.stderr));
}
