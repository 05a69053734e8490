/** Finds invisible characters, which are often copied from other documents and change a name. */
import { type Problem, pathOf } from "./problems.ts";

const names: Record<string, string> = {
  "\u00a0": "a no-break space",
  "\u00ad": "a soft hyphen",
  "\u200b": "a zero-width space",
  "\u200c": "a zero-width non-joiner",
  "\u200e": "a left-to-right mark",
  "\u200f": "a right-to-left mark",
  "\u2028": "a line separator",
  "\u202f": "a narrow no-break space",
  "\u2060": "a word joiner",
  "\u3000": "an ideographic space",
  "\ufeff": "a byte order mark",
  "\uff1a": "a full-width colon",
};

/** Matches invisible characters, and those that look like others. */
export const oddCharacters = new RegExp(`[${Object.keys(names).join("")}]`, "g");

/**
 * Matches letters of non-Latin scripts. Texts with them are not checked, because Japanese, Persian and other scripts
 * need some of the characters above. Schemas still refuse those characters in names.
 */
const otherScript = /[^\P{L}\p{Script=Latin}]/u;

const quoted = /^[\u201c\u201d\u201e\u2018\u2019](.*?)[\u201c\u201d\u2018\u2019]?$/;

/** Returns `a no-break space (U+00A0)`. */
export function describeCharacter(character: string): string {
  const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
  return `${names[character] ?? "an unusual character"} (U+${code})`;
}

/**
 * Replaces invisible characters and typographic quotes in all names and one-line values.
 * @returns the value that was probably meant, and a problem for each place
 */
export function withoutOddCharacters(
  value: unknown,
  path: PropertyKey[] = [],
): { value: unknown; problems: Problem[] } {
  if (typeof value === "string") return cleanText(value, path);
  if (typeof value !== "object" || value === null) return { value, problems: [] };
  const problems: Problem[] = [];
  const clean = (inner: unknown, key: PropertyKey): unknown => {
    const result = withoutOddCharacters(inner, [...path, key]);
    problems.push(...result.problems);
    return result.value;
  };
  if (Array.isArray(value)) return { value: value.map(clean), problems };
  const entries = Object.entries(value).map(([key, inner]) => {
    const name = cleanText(key, [...path, key.replace(oddCharacters, "")]);
    problems.push(...name.problems);
    return [name.value, clean(inner, name.value)] as const;
  });
  return { value: problems.length > 0 ? Object.fromEntries(entries) : value, problems };
}

function cleanText(text: string, path: PropertyKey[]): { value: string; problems: Problem[] } {
  // Texts with several lines, such as manifests, are not checked, because they can contain such characters on purpose.
  if (text.includes("\n")) return { value: text, problems: [] };
  const at = { path: pathOf(path), value: text };
  const [odd] = (!otherScript.test(text) && text.match(oddCharacters)) || [];
  if (odd) {
    const value = text.replace(oddCharacters, (character) => (/\s/.test(character) ? " " : "")).trim();
    const hint = "type it again; it was probably copied from a web page";
    return { value, problems: [{ ...at, message: `contains ${describeCharacter(odd)}`, hint }] };
  }
  const inner = text.match(quoted)?.[1];
  if (inner === undefined) return { value: text, problems: [] };
  const hint = `write "${inner}"`;
  return { value: inner, problems: [{ ...at, message: "is in typographic quotes, which YAML reads as text", hint }] };
}
