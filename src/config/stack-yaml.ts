/**
 * Reads and writes the YAML of stack files. The Pulumi CLI rewrites a whole file when it adds a key, and keeps the style of
 * each value. Source: github.com/pulumi/pulumi, v3.279.0: sdk/go/common/util/yamlutil/edit.go.
 */

import { CST, Document, isCollection, isScalar, Lexer, type ScalarTag, type ToStringOptions, visit } from "yaml";
import { goText } from "./go-yaml.ts";
import { leavesOf } from "./leaf-values.ts";
import { exceededLimit, limits, type TextProblem } from "./limits.ts";
import { lineAndColumn } from "./lines.ts";
import { withRecentResults } from "./recent-results.ts";
import { parseDocuments, repeatedKeys } from "./yaml-documents.ts";
import { documentContent } from "./yaml-errors.ts";

/**
 * The Pulumi CLI truncates or rejects a multi-line string that starts with white space, in any style. The working copy
 * of a stack file, which Orrery writes for the Pulumi CLI, therefore prefixes such strings with this mark. The program
 * reads its settings from the file, and not through the CLI.
 */
const mark = "(orrery:text)";

/**
 * Cache size. Each phase of a command reads all stack files again, and each of up to 255 stacks has three texts: its
 * file, the file without secrets, and the working copy.
 */
const cachedTexts = 3 * 255;

interface ParsedStackFile {
  /** Standard YAML with the values that the user wrote. All offsets refer to it. */
  text: string;
  /** Empty if a limit is exceeded. */
  documents: Document.Parsed[];
  exceeded?: TextProblem;
}

/** The only parser of stack files. Callers share the documents, and must clone one to change it. */
export const parseStackFile: (source: string) => ParsedStackFile = withRecentResults((source) => {
  const text = withoutMarks(withIndentedQuotes(source));
  const { documents, omitted, stopped } = parseDocuments(text, limits);
  const exceeded = (documents[0] && exceededLimit(documents[0], omitted)) ?? stopped;
  return { text, documents: exceeded ? [] : documents, exceeded };
}, cachedTexts);

/** Removes the marks of a working copy from its YAML, or from the JSON that Pulumi passes to the program. */
export function withoutMarks(text: string): string {
  return text.replaceAll(`"${mark}`, '"');
}

/**
 * Returns the content of a stack file. Merge keys are resolved, because `<<` would become an ordinary key when the
 * content is written again.
 * @throws Error without any part of the text
 */
export function parseStackYaml(source: string): ReturnType<typeof documentContent> {
  const { text, documents, exceeded } = parseStackFile(source);
  const [document, second] = documents;
  const fault =
    exceeded?.offset ??
    (document && (document.errors[0]?.pos ?? repeatedKeys(document)[0]?.range ?? second?.range)?.[0]);
  if (fault !== undefined) throw new Error(`invalid YAML in line ${lineAndColumn(text, fault).line}`);
  return document ? documentContent(document) : null;
}

/** Like {@link parseStackYaml}, for callers that do not change the result. */
export const stackContent: typeof parseStackYaml = withRecentResults(parseStackYaml, cachedTexts);

/**
 * Indents closing quotes. If text in single quotes ends with a line break, the Pulumi CLI puts the closing quote in
 * column 1, which YAML 1.2 forbids.
 */
export function withIndentedQuotes(text: string): string {
  const lexer = new Lexer();
  const parts: string[] = [];
  let start = 0;
  // The lexer keeps an unfinished token until it gets the rest.
  let unfinished = "";
  let indentation = "";
  for (const { index } of text.matchAll(/(?<=\n\r?\n)'/g)) {
    const part = indentation + text.slice(start, index);
    const lexemes = [...lexer.lex(part, true)].filter((lexeme) => !withoutSource.includes(lexeme));
    // No token of a stack file continues past a quote in column 1.
    if (unfinished && lexemes.length === 0) break;
    unfinished = (unfinished + part).slice(lexemes.join("").length);
    const lines = part.trimEnd();
    indentation = unfinished.startsWith("'") ? " ".repeat(lines.length - lines.lastIndexOf("\n") - 1) : "";
    parts.push(part);
    start = index;
  }
  return parts.join("") + indentation + text.slice(start);
}

/** The lexer adds these control characters to the text. */
const withoutSource: string[] = [CST.DOCUMENT, CST.FLOW_END, CST.SCALAR];

/** Writes a number with its original digits, because a label value such as `1.30` must not become `1.3`. */
const writtenNumber: ScalarTag = {
  tag: "!written",
  default: true,
  identify: (value) => typeof value === "symbol",
  resolve: (text) => text,
  stringify: ({ source = "" }) => source,
};

/**
 * Formats a working copy. All but simple texts are quoted, because the Pulumi CLI can change folded text, and unquoted
 * text that is a date or a number in YAML 1.1.
 * @param source text from which the content was read
 */
export function stackYaml(content: unknown, source: string): string {
  const document = new Document(content, {
    aliasDuplicateObjects: false,
    compat: "yaml-1.1",
    customTags: [writtenNumber],
  });
  const [original] = parseStackFile(source).documents;
  for (const { leaf, path } of leavesOf(content)) {
    const node = typeof leaf === "number" && original?.getIn(path, true);
    if (!isScalar(node) || node.value !== leaf) continue;
    Object.assign(document.getIn(path, true) as object, { value: Symbol(), source: node.source });
  }
  for (const key of ["orrery:cluster", "orrery:shared"]) {
    const settings = document.getIn(["config", key]);
    if (!isCollection(settings)) continue;
    visit(settings, {
      Scalar(_key, node) {
        if (typeof node.value === "string" && /^(?=\s).*\n/s.test(node.value)) node.value = mark + node.value;
      },
    });
  }
  return formatWithQuotes(document, (text) => !/^[a-z][\w.:/+=-]*$/i.test(text));
}

/** Formats a document. Selected texts, and those that Go would misread, are in double quotes on one line. */
export function formatWithQuotes(
  document: Document,
  isQuoted: (text: string) => boolean,
  options: ToStringOptions = {},
): string {
  visit(document, {
    Scalar(_key, node) {
      if (typeof node.value === "string" && isQuoted(node.value)) node.type = "QUOTE_DOUBLE";
    },
  });
  return goText(document, { ...options, doubleQuotedAsJSON: true });
}
