/** Parses the user's YAML, and stops before a text that is far past the limits uses much time or memory. */
import { Composer, CST, type Document, isScalar, Lexer, Parser, type Scalar, visit } from "yaml";
import { type TextProblem, tooDeep } from "./limits.ts";

interface Bounds {
  depth: number;
  entries?: number;
  tokens?: number;
  aliases?: number;
}

interface Documents {
  /** Incomplete if `stopped` is set, or if entries are omitted. */
  documents: Document.Parsed[];
  /** Number of entries that were dropped from each oversized object or list, by its offset. */
  omitted: Map<number, number>;
  /** Set if the rest of the text was not parsed. */
  stopped?: TextProblem;
}

/**
 * Patches and manifests can have any number of entries. They still need two limits, because the library recurses into
 * each level, and searches all anchors and aliases for each alias.
 */
export const otherFiles: Bounds = { depth: 256, aliases: 10_000 };

/**
 * Margin on the limits for depth and entries. The parser's stack also has the document and a scalar, and the last items
 * of a collection can be comments.
 */
const slack = 3;

/**
 * Parses all documents, with merge keys. It does not report duplicate keys, because the library's check is slow: call
 * {@link repeatedKeys} for that.
 */
export function parseDocuments(text: string, bounds = otherFiles): Documents {
  const { depth, entries = Infinity, tokens = Infinity, aliases = Infinity } = bounds;
  const parser = new Parser();
  const parsed: CST.Token[] = [];
  const omitted = new Map<number, number>();
  const seen = { tokens: 0, aliases: 0 };
  let stopped: TextProblem | undefined;
  let previous = "";
  for (const lexeme of new Lexer().lex(text)) {
    const { offset } = parser;
    if (lexeme !== CST.SCALAR) seen.tokens += 1;
    if (lexeme.startsWith("*") && previous !== CST.SCALAR) seen.aliases += 1;
    previous = lexeme;
    if (seen.tokens > tokens) {
      const message = `the file has more than ${tokens} keys, values, spaces and punctuation marks`;
      return { documents: [], omitted, stopped: { offset, message, hint: "move manifests to their own files" } };
    }
    if (seen.aliases > aliases) {
      const problem = { offset, message: "the file has too many aliases", allowed: `at most ${aliases}` };
      return { documents: [], omitted, stopped: problem };
    }
    parsed.push(...parser.next(lexeme));
    const top = parser.stack.at(-1);
    if (top && "items" in top && top.items.length > entries + slack) {
      top.items.splice(entries, 1);
      omitted.set(top.offset, (omitted.get(top.offset) ?? 0) + 1);
    }
    if (parser.stack.length > depth + slack) {
      stopped = { offset, ...tooDeep(depth) };
      break;
    }
  }
  parsed.push(...parser.end());
  const composer = new Composer({ merge: true, logLevel: "error", uniqueKeys: false });
  return { documents: [...composer.compose(parsed)], omitted, stopped };
}

/** Returns the keys that their object already has, as written or as read: `1.30` also repeats `1.3`. */
export function repeatedKeys(document: Document.Parsed): Scalar.Parsed[] {
  const repeated: Scalar.Parsed[] = [];
  visit(document, {
    Map(_key, { items }) {
      const seen = new Set<string>();
      for (const { key } of items) {
        if (!isScalar(key) || !key.range) continue;
        const names = [String(key.source ?? key.value), String(key.value)];
        if (names.some((name) => seen.has(name))) repeated.push(key as Scalar.Parsed);
        for (const name of names) seen.add(name);
      }
    },
  });
  return repeated;
}
