/** Recognizes a file that a formatter has changed between its deployment and its commit. */
import { parseAllDocuments } from "yaml";
import { sha256 } from "../../../util/checksums.ts";

/** Comments, strings, words, and other characters. Formatters add and remove commas and semicolons. */
const tokens = /\/\/.*|(["'`])((?:\\.|(?!\1)[^\\])*)\1|\w+|[^\s,;]/g;

/** Returns a hash of a whole file without its layout. */
export function unformattedHash(path: string, text: string): string {
  return sha256(unformatted(path, text.replace(/[ \t\r]+$/gm, "").trimEnd())).slice(0, 16);
}

function unformatted(path: string, text: string): string {
  if (/\.[cm]?[jt]s$/.test(path))
    return JSON.stringify(
      [...text.matchAll(tokens)].map(([token, quote, inner]) => (quote && quote !== "`" ? [inner] : token)),
    );
  // Keep other files and Helm templates as they are, because the layout of a template decides what it renders.
  if (!/\.(ya?ml|json)$/.test(path) || text.includes("{{")) return text;
  // Parsers differ in the types of scalars, so both their types and their spelling count. So do comments.
  const documents = ["yaml-1.1", "failsafe"].flatMap((schema) => [
    ...parseAllDocuments(text, { schema, logLevel: "error" }),
  ]);
  try {
    return documents.some(({ errors }) => errors.length > 0)
      ? text
      : JSON.stringify([documents.map((each) => each.toJS()), text.match(/(?<=^|\s)#.*/g)]);
  } catch {
    // A YAML alias is undefined or contains itself, so use the text as it is.
    return text;
  }
}
