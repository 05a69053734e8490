import { closest, distance } from "fastest-levenshtein";

/**
 * Returns a hint such as `did you mean "release"?` if a known word ends with the word or has a part that begins with
 * it, as `disk` in `dataDisksGiB`, or if it differs by a typo.
 * @param prefix of each suggested word, such as the dashes of an option
 */
export function suggestion(word: string, known: readonly string[], prefix = ""): string | undefined {
  if (known.length === 0) return undefined;
  const longer = known.filter((each) => {
    const isPart = `-${dashed(each)}`.includes(`-${dashed(word)}`) || dashed(each).endsWith(dashed(word));
    return each !== word && isPart;
  });
  if (word.length > 3 && longer.length > 0 && longer.length < 4) {
    return `did you mean ${either(longer.map((each) => `"${prefix}${each}"`))}?`;
  }
  const candidate = closest(word.toLowerCase(), known as string[]);
  const tolerance = candidate.length <= 3 ? 1 : Math.max(2, Math.floor(candidate.length / 3));
  const near = distance(word.toLowerCase(), candidate.toLowerCase()) <= tolerance;
  return near && candidate !== word ? `did you mean "${prefix}${candidate}"?` : undefined;
}

/** Returns `data-disks-gi-b` for `dataDisksGiB`. */
function dashed(word: string): string {
  return word.replace(/([a-z0-9])([A-Z])/g, "$1-$2").toLowerCase();
}

/** Formats alternatives: `a, b or c`. */
export function either(words: readonly string[]): string {
  if (words.length < 2) return words.join("");
  return `${words.slice(0, -1).join(", ")} or ${words.at(-1)}`;
}
