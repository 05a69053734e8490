/** Parses the user's stack files, patches and manifests, and turns YAML errors into problems with a line and a hint. */
import { type Document, isMap, isScalar, type Node, visit, type YAMLError } from "yaml";
import { describeCharacter, oddCharacters } from "./characters.ts";
import { firstProblems, type TextProblem } from "./limits.ts";
import { lineAndColumn } from "./lines.ts";
import type { Problem } from "./problems.ts";
import { unreadableForPulumi } from "./pulumi-yaml.ts";
import { withoutNamedSecret } from "./secret-text.ts";
import { parseStackFile } from "./stack-yaml.ts";
import { parseDocuments, repeatedKeys } from "./yaml-documents.ts";
import { yamlReason } from "./yaml-errors.ts";

export interface YamlText {
  /** Undefined for an empty file or if there are problems. */
  content?: unknown;
  problems: Problem[];
  /** Returns the original text of the scalar at a path: `1.30` for the number 1.3, and `#a` if there is only a comment. */
  written(path: readonly PropertyKey[]): string | undefined;
}

/**
 * Parses one YAML document. Resolves aliases and merge keys.
 * @param edit changes a document without errors before its content is read
 */
export function readYaml(source: string, edit?: (document: Document.Parsed) => void): YamlText {
  const { text, documents, exceeded } = parseStackFile(source);
  const nothing = { written: () => undefined };
  const conflict = text.match(/^(<{7}|={7}|>{7})( |$)/m);
  if (conflict) {
    const hint = "resolve the conflict and remove the lines with <<<<<<<, ======= and >>>>>>>";
    return { ...nothing, problems: [{ ...placeOf(text, conflict.index), message: "is a merge conflict", hint }] };
  }
  if (exceeded) return { ...nothing, problems: [placed(exceeded, text)] };
  const [document, second] = documents;
  if (!document) return { ...nothing, problems: [] };
  let problems = syntaxProblems(document, text);
  // A file without `config` can belong to another tool. It skips the checks for stack files here, and the caller
  // reports it.
  const isOther = isMap(document.contents) && !document.has("config");
  if (problems.length === 0 && second && !isOther) {
    problems.push({
      ...placeOf(text, second.range[0]),
      message: "is the beginning of a second document",
      allowed: "one document in a stack file",
      hint: "remove the line ---, or move the second document to another file",
    });
  }
  if (problems.length === 0) problems = aliasProblems(document, text);
  if (problems.length > 0) return { ...nothing, problems: withCharacters(firstProblems(problems), text) };
  const unreadable = isOther ? undefined : unreadableForPulumi(document, text);
  if (unreadable) return { ...nothing, problems: [placed(unreadable, text)] };
  const edited = edit ? (document.clone() as Document.Parsed) : document;
  edit?.(edited);
  try {
    const written = (path: readonly PropertyKey[]) => {
      const node = edited.getIn(path, true);
      if (!isScalar(node)) return undefined;
      return node.value === null && node.comment ? `#${node.comment}` : node.source;
    };
    return { content: edited.toJS(), problems, written };
  } catch (error) {
    // Nested aliases can expand to more than the available memory; the library stops before that.
    const message = `cannot be read: ${error instanceof Error ? error.message : error}`;
    return { ...nothing, problems: [{ path: "", message, hint: "write the values out instead of using aliases" }] };
  }
}

/** Parses a text with patches or manifests, and returns its first syntax error. */
export function readDocuments(text: string): { documents: Document.Parsed[]; invalid?: Problem } {
  const { documents, stopped } = parseDocuments(text);
  if (stopped) return { documents: [], invalid: placed(stopped, text) };
  for (const document of documents) {
    const problem = syntaxProblems(document, text)[0] ?? aliasProblems(document, text)[0];
    if (problem) return { documents, invalid: withCharacters([problem], text)[0] };
  }
  return { documents };
}

/**
 * Reports aliases without a previous anchor, such as an unquoted `*.example.net`, and anchors that contain themselves.
 */
function aliasProblems(document: Document.Parsed, text: string): Problem[] {
  const problems: Problem[] = [];
  const anchors = new Map<string, Node>();
  visit(document, {
    Node(_key, node) {
      if ("anchor" in node && node.anchor) anchors.set(node.anchor, node);
    },
    Alias(_key, node, ancestors) {
      const target = anchors.get(node.source);
      const place = placeOf(text, node.range?.[0]);
      if (!target) {
        const message = "YAML reads a value that starts with * as an alias, and no anchor has this name";
        problems.push({ ...place, message, hint: "put the value in quotes if it is text" });
      } else if (ancestors.includes(target)) {
        problems.push({ ...place, message: "this alias refers to the value that it is in" });
      }
    },
  });
  return problems;
}

/** Adds the invisible character that caused a syntax error. */
function withCharacters(problems: Problem[], text: string): Problem[] {
  const lines = text.split("\n");
  return problems.map((problem) => {
    const line = lines[(problem.line ?? 0) - 1] ?? "";
    const [character] = line.match(oddCharacters) ?? [];
    if (!character) return problem;
    const hint = "type the line again; it was probably copied from a web page";
    return {
      path: problem.path,
      line: problem.line,
      column: problem.column,
      message: `the line contains ${describeCharacter(character)}`,
      hint,
    };
  });
}

function placed({ offset, ...rest }: TextProblem, text: string): Problem {
  return { ...placeOf(text, offset), ...rest };
}

/** Formats a position in a text: `line 4, column 5`. */
function placeOf(text: string, position = 0): Pick<Problem, "path" | "line" | "column"> {
  const { line, column } = lineAndColumn(text, position);
  return { path: `line ${line}, column ${column}`, line, column };
}

/** Reports duplicate keys, unquoted tags, and the first other error, because it usually causes those after it. */
function syntaxProblems(document: Document.Parsed, text: string): Problem[] {
  const tags = document.warnings.filter(({ code }) => code === "TAG_RESOLVE_FAILED");
  return [
    ...duplicateKeys(document, text),
    ...document.errors.slice(0, 1).map((error) => syntaxProblem(error, text)),
    ...tags.map((warning) => syntaxProblem(warning, text)),
  ];
}

function duplicateKeys(document: Document.Parsed, text: string): Problem[] {
  // Keys after the first syntax error are ignored, because an error such as a tab puts them into the wrong object.
  const firstError = document.errors[0]?.pos[0] ?? text.length;
  const keys = repeatedKeys(document).filter(({ range }) => range[0] <= firstError);
  return keys.map(({ range: [start, end] }) => {
    const message = `the key ${withoutNamedSecret(text.slice(start, end))} is set twice in the same object`;
    return { ...placeOf(text, start), message, hint: "merge the two, or remove one" };
  });
}

/** Converts an error of the YAML parser to a problem. The message quotes no value, because it can be a secret. */
function syntaxProblem(error: YAMLError, text: string): Problem {
  const { code, message } = error;
  const [start] = error.pos;
  const place = placeOf(text, start);
  const rest = text.slice(start).split("\n", 1)[0] ?? "";
  switch (code) {
    case "TAB_AS_INDENT":
      return { ...place, message: "is indented with a tab", allowed: "spaces" };
    case "BAD_SCALAR_START":
      return { ...place, message: `a value cannot start with ${rest[0]}`, hint: "put the value in quotes" };
    case "BLOCK_AS_IMPLICIT_KEY":
      if (/^(cluster|shared):/.test(rest))
        return { ...place, message: "has a space before it", allowed: `orrery:${rest.split(":")[0]}:` };
      return {
        ...place,
        message: "a second colon is in this value, or the next line is indented too far",
        hint: "put a value that contains a colon and a space in quotes",
      };
    case "MULTILINE_IMPLICIT_KEY":
    case "MISSING_CHAR":
      if (message.startsWith("Missing closing"))
        return { ...place, message: "a closing quote is missing before this place" };
      return { ...place, message: "is not a key with a value", allowed: "a key, a colon, a space and a value" };
    case "BAD_INDENT":
      if (/^Flow (sequence|map)/.test(message)) {
        return {
          ...place,
          message: `a closing ${message.includes("end with a ]") ? "]" : "}"} is missing before this place`,
        };
      }
      return { ...place, message: "is indented differently from the keys above it", allowed: "the same indentation" };
    case "TAG_RESOLVE_FAILED":
      return { ...place, message: yamlReason(error), hint: "put the whole value in quotes" };
    case "BAD_DQ_ESCAPE":
      return { ...place, message: yamlReason(error), hint: "use single quotes, or write the backslash twice" };
    default:
      return { ...place, message: `is not valid YAML: ${yamlReason(error)}`, hint: "put text in quotes" };
  }
}
