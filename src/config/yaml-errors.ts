/**
 * Keeps secrets out of YAML errors. The library quotes the invalid line, and reads an unquoted password that starts with `*`,
 * `!` or `|` as an alias, a tag or the header of a text, which it also quotes.
 */
import type { Document, YAMLError } from "yaml";
import { parseOne } from "./unique-keys.ts";

/** Returns the reason for an error without any part of the text. */
export function yamlReason({ code, message }: YAMLError): string {
  if (code === "TAG_RESOLVE_FAILED") return "YAML reads a value that starts with ! as a tag";
  if (code === "BAD_DQ_ESCAPE") return "a backslash in double quotes starts an invalid escape sequence";
  return message.replace(/((?<! ): | at line \d|\n).*/s, "");
}

/** Returns the content of a document. @throws Error without any part of the text */
export function documentContent(document: Document): ReturnType<Document["toJS"]> {
  const [error] = document.errors;
  if (error) throw new Error(`invalid YAML${error.linePos ? ` in line ${error.linePos[0].line}` : ""}`);
  try {
    return document.toJS();
  } catch {
    throw new Error("invalid YAML: a value that starts with * is not a valid alias");
  }
}

/** Parses a text that can contain secrets. @throws Error without any part of the text */
export function parseYaml(text: string, { merge = false } = {}): ReturnType<Document["toJS"]> {
  return documentContent(parseOne(text, { merge, logLevel: "error" }));
}
