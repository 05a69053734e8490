/**
 * Parses YAML like `parseDocument` and `parseAllDocuments` of the library, but finds duplicate keys in linear time. The
 * library compares each key with all earlier keys of its object, which takes many seconds for 20,000 keys.
 */
import { type Document, isScalar, parseAllDocuments, parseDocument, visit, YAMLParseError } from "yaml";
import { lineAndColumn } from "./lines.ts";

type Options = Omit<NonNullable<Parameters<typeof parseDocument>[1]>, "uniqueKeys">;

export function parseOne(text: string, options: Options = {}): Document.Parsed {
  return withDuplicateErrors(parseDocument(text, { ...options, uniqueKeys: false }) as Document.Parsed, text, options);
}

export function parseAll(text: string, options: Options = {}): Document.Parsed[] {
  const documents = parseAllDocuments(text, { ...options, uniqueKeys: false }) as Document.Parsed[];
  return documents.map((document) => withDuplicateErrors(document, text, options));
}

function withDuplicateErrors(document: Document.Parsed, text: string, { prettyErrors }: Options): Document.Parsed {
  const { errors } = document;
  const others = errors.length;
  visit(document, {
    Map(_key, { items }) {
      const seen = new Set<unknown>();
      for (const { key } of items) {
        if (!isScalar(key)) continue;
        if (seen.has(key.value)) {
          const offset = key.range?.[0] ?? 0;
          const error = new YAMLParseError([offset, offset + 1], "DUPLICATE_KEY", "Map keys must be unique");
          const { line, column } = lineAndColumn(text, offset);
          if (prettyErrors !== false) error.linePos = [{ line, col: column }];
          errors.push(error);
        }
        seen.add(key.value);
      }
    },
  });
  if (errors.length > others) errors.sort((a, b) => a.pos[0] - b.pos[0]);
  return document;
}
