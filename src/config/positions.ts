/** Finds the line and column of a problem in the files that the user edits, and not in the copies that Pulumi reads. */

import { statSync } from "node:fs";
import { join } from "node:path";
import { type Document, isAlias, isMap, isNode, isScalar, isSeq, type Node, type Pair } from "yaml";
import { lineAndColumn } from "./lines.ts";
import type { Position, Problem } from "./problem.ts";
import { withRecentResults } from "./recent-results.ts";
import { withoutNamedSecret } from "./secret-text.ts";
import { sitePath } from "./site-files.ts";
import { parseStackFile } from "./stack-yaml.ts";
import { EncodingError, readText } from "./text-file.ts";
import { parseDocuments } from "./yaml-documents.ts";

/** The last node that a path leads to. */
interface Reached {
  node?: Node;
  /** Offset of its key, or of the node itself if it has none. */
  keyOffset: number;
  /** The part of the path that the file does not have. */
  rest: string;
}

const documentsIn = withRecentResults((text) => parseDocuments(text).documents);

/**
 * Returns the position of an invalid value, or otherwise of its key. A missing key is reported at its nearest parent,
 * and a value from an alias or a merge key at its anchor.
 * @returns undefined if the problem is not in a file of the folder
 */
export function positionOf(problem: Problem, folder: string): Position | undefined {
  const { file, path, line, column = 1, source } = problem;
  const text = file === undefined ? undefined : textOf(folder, file);
  if (file === undefined || text === undefined) return undefined;
  if (source) return source;
  if (line !== undefined) return { file, line, column };
  if (path === "") return { file, line: 1, column: 1 };
  const { text: restored, documents } = parseStackFile(text);
  const [document] = documents;
  if (!document) return { file, line: 1, column: 1 };
  const reached = follow(document, path === "config" ? ".config" : `.config.${path}`);
  return inPatchFile(problem, reached, folder) ?? { file, ...lineAndColumn(restored, offsetOf(problem, reached)) };
}

function textOf(folder: string, file: string): string | undefined {
  try {
    const path = join(folder, file);
    return statSync(path).isFile() ? readText(path) : undefined;
  } catch (error) {
    // A file that is too large or not UTF-8 has only that problem, which is reported at line 1.
    return error instanceof EncodingError ? "" : undefined;
  }
}

/** Continues a path that leads into a patch in its own file. */
function inPatchFile(problem: Problem, { node, rest }: Reached, folder: string): Position | undefined {
  if (rest === "" || !/[pP]atches\[\d+\]$/.test(problem.path.slice(0, -rest.length))) return undefined;
  const name = isMap(node) ? node.get("file") : isScalar(node) && node.value;
  if (typeof name !== "string") return undefined;
  const { path: file, problem: refused } = sitePath(name.replace(/^@/, "").trim());
  const text = refused ? undefined : textOf(folder, file);
  if (text === undefined) return undefined;
  // As for the loader, empty documents do not count, and a list is a list of documents.
  const patches = documentsIn(text).flatMap((document) => {
    const { contents } = document;
    return (isSeq(contents) ? contents.items : [contents]).filter(isMap).map((root) => ({ document, root }));
  });
  const [prefix = "", index = 0] = /^\[(\d+)\]/.exec(rest) ?? [];
  const patch = patches[Number(index)];
  if (!patch) return undefined;
  const reached = follow(patch.document, rest.slice(prefix.length), patch.root as Node);
  return { file, ...lineAndColumn(text, offsetOf(problem, reached)) };
}

function offsetOf({ keyFault, ...problem }: Problem, { node, keyOffset, rest }: Reached): number {
  const isWritten = isAlias(node) || (isScalar(node) && node.source !== "");
  return rest === "" && isWritten && !keyFault && "value" in problem ? (node.range?.[0] ?? keyOffset) : keyOffset;
}

function follow(document: Document.Parsed, path: string, root: Node | null = document.contents): Reached {
  let reached: Reached = { node: root ?? undefined, keyOffset: root?.range?.[0] ?? 0, rest: path };
  for (let next = step(document, reached); next; next = step(document, reached)) reached = next;
  return reached;
}

/** Compares the path with the keys of the file instead of splitting it, because not all paths quote a key with a dot. */
function step(document: Document.Parsed, { node, rest }: Reached): Reached | undefined {
  const parent = isAlias(node) ? node.resolve(document) : node;
  if (isSeq(parent)) {
    const [prefix = "", index] = /^\[(\d+)\]/.exec(rest) ?? [];
    const item = parent.items[Number(index)];
    return isNode(item) ? { node: item, keyOffset: item.range?.[0] ?? 0, rest: rest.slice(prefix.length) } : undefined;
  }
  if (!parent) return undefined;
  const pairs = pairsBySegment(document, parent);
  // The longest matching key wins.
  for (const { index } of [...rest.matchAll(/$|[.[]/g)].reverse()) {
    const { key, value } = pairs.get(rest.slice(0, index)) ?? {};
    if (!isScalar(key)) continue;
    return { node: isNode(value) ? value : undefined, keyOffset: key.range?.[0] ?? 0, rest: rest.slice(index) };
  }
  return undefined;
}

/** Cached because each key of a large object can have a problem. */
const indexes = new WeakMap<Node, Map<string, Pair>>();

/** Returns the pairs of an object by both spellings of their keys in a path: `.name` and `["name"]`. */
function pairsBySegment(document: Document.Parsed, parent: Node): Map<string, Pair> {
  const known = indexes.get(parent);
  if (known) return known;
  const pairs = new Map<string, Pair>();
  for (const pair of pairsOf(document, parent).reverse()) {
    if (!isScalar(pair.key)) continue;
    const name = withoutNamedSecret(String(pair.key.value));
    pairs.set(`.${name}`, pair).set(`[${JSON.stringify(name)}]`, pair);
  }
  indexes.set(parent, pairs);
  return pairs;
}

/** Returns the pairs of an object in the order of their precedence: its own, then those of its merge keys. */
function pairsOf(document: Document.Parsed, node: unknown, seen = new Set<unknown>()): Pair[] {
  const target = isAlias(node) ? node.resolve(document) : node;
  if (seen.has(target)) return [];
  seen.add(target);
  if (isSeq(target)) return target.items.flatMap((item) => pairsOf(document, item, seen));
  if (!isMap(target)) return [];
  const merged = target.items.filter(({ key }) => isScalar(key) && key.source === "<<");
  return [...target.items, ...merged.flatMap(({ value }) => pairsOf(document, value, seen))];
}
