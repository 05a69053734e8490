/**
 * Edits a machine configuration in place, and keeps its formatting. Pulumi's Talos provider compares configurations as
 * text, and no JavaScript YAML library indents like Talos does.
 */
import { isDeepStrictEqual } from "node:util";
import { type Document, isMap, isScalar, isSeq, type ParsedNode } from "yaml";
import { goText, kubernetesDocument } from "../../config/go-yaml.ts";
import { isObject } from "../../config/is-object.ts";
import { parseConfiguration } from "../../talos/config/talos-yaml.ts";

export type FindDocument = (kind: string) => Document | undefined;

interface Splice {
  start: number;
  end: number;
  text: string;
}

/**
 * Returns a configuration with edited documents. Lines without a change keep their text, unless entries of a
 * collection in brackets are added or removed.
 * @param edit gets the main document, and a function that finds another one by its kind
 * @throws Error if it has no main document
 */
export function editedConfiguration(text: string, edit: (main: Document, find: FindDocument) => void): string {
  const documents = parseConfiguration(text);
  const find = (kind?: string) => documents.find((each) => isMap(each.contents) && each.get("kind") === kind);
  const main = find();
  if (!main) throw new Error("the machine configuration has no v1alpha1 document");
  edit(main, find);
  const wanted = documents.map((document) => document.toJS());
  const spliced = parseConfiguration(text)
    .flatMap((original, index) => splicesOf(text, original.contents, original.toJS(), wanted[index]))
    .reduceRight(
      (result, { start, end, text: inserted }) => result.slice(0, start) + inserted + result.slice(end),
      text,
    );
  const result = parseConfiguration(spliced).map((document) =>
    document.errors.length === 0 ? document.toJS() : undefined,
  );
  if (isDeepStrictEqual(result, wanted)) return spliced;
  return documents.map((document) => goText(document)).join("");
}

/** Returns the text edits that turn `before` into `after`, in order. Omits changes that it cannot express. */
function splicesOf(text: string, node: ParsedNode | null, before: unknown, after: unknown): Splice[] {
  if (!node || isDeepStrictEqual(before, after)) return [];
  const [start, end] = node.range;
  const lineStart = (offset: number) => text.lastIndexOf("\n", offset - 1) + 1;
  const lineEnd = (offset: number) => text.indexOf("\n", offset - 1) + 1 || text.length;
  const lines = (value: unknown) => format(value).replace(/^(?=.)/gm, " ".repeat(start - lineStart(start)));
  if (isScalar(node) && node.type === "BLOCK_LITERAL" && typeof after === "string") {
    const [indent = ""] = text.slice(lineEnd(start + 1)).match(/^ */) ?? [];
    return [{ start: lineEnd(start + 1), end, text: after.replace(/^(?=.)/gm, indent) }];
  }
  if (isScalar(node) && typeof after === "string") {
    return [{ start, end, text: format(after, node.type).trimEnd() }];
  }
  if (isMap(node) && isObject(before) && isObject(after)) {
    const changed = node.items.flatMap(({ key, value }): Splice[] => {
      const name = String(key);
      if (name in after) return splicesOf(text, value, before[name], after[name]);
      return node.flow ? [] : [{ start: lineStart(key.range[0]), end: lineEnd((value ?? key).range[1]), text: "" }];
    });
    const added = Object.entries(after).filter(([name]) => !(name in before));
    if (node.flow || added.length === 0) return changed;
    return [...changed, { start: lineEnd(end), end: lineEnd(end), text: lines(Object.fromEntries(added)) }];
  }
  if (!isSeq(node) || !Array.isArray(before) || !Array.isArray(after)) return [];
  if (before.length === after.length) {
    return node.items.flatMap((item, index) => splicesOf(text, item, before[index], after[index]));
  }
  return node.flow ? [] : [{ start: lineStart(start), end: lineEnd(end), text: lines(after) }];
}

/** Serializes a value as YAML. Strings such as `on` and `no` get quotes, because Talos would read them as booleans. */
function format(value: unknown, type?: string): string {
  const defaultStringType = type === "QUOTE_SINGLE" || type === "QUOTE_DOUBLE" ? type : "PLAIN";
  return goText(kubernetesDocument(value), { defaultStringType });
}
