/** Recognizes the defaults of rendered files that do not name them, as those of Orrery 1.5 and earlier. Pure functions. */
import type { Defaults } from "../../../../config/defaults.ts";
import type { RepositoryPart } from "../../plan/git-repository.ts";

type Files = Readonly<Record<string, string>>;

/** Files with later defaults always name them, so never extend this list. */
const unnamed: readonly Defaults[] = ["v1.4", "v1.5"];

/** Returns the defaults that change the fewest lines of the earlier files, with the text of their files. */
export function closestDefaults(
  earlier: Files,
  render: (defaults: Defaults) => { part: RepositoryPart },
): { defaults: Defaults; text: string }[] {
  const candidates = unnamed.map((defaults) => {
    const { files } = render(defaults).part;
    return { defaults, text: JSON.stringify(files), distance: changedLines(earlier, files) };
  });
  return candidates.filter((one) => candidates.every(({ distance }) => distance >= one.distance));
}

/** Counts the lines that differ in the files that both sides have. */
function changedLines(before: Files, after: Files): number {
  const counts = Object.entries(before).map(([path, text]) => {
    const linesOf = (file: string): Set<string> => new Set(file.split(/\r?\n/));
    const [old, next] = [linesOf(text), linesOf(after[path] ?? text)];
    return [...old, ...next].filter((line) => old.has(line) !== next.has(line)).length;
  });
  return counts.reduce((sum, count) => sum + count, 0);
}
