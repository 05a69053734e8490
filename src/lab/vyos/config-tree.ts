/** A router's configuration as a tree of words, with `set` and `delete`. */
import type { ConfigNode } from "./schema.ts";

/** Child words, including names and values. */
export interface Tree {
  [word: string]: Tree;
}

/** An invalid path. VyOS prints the message and changes nothing. */
export class PathError extends Error {}

interface Step {
  word: string;
  role: "word" | "name" | "value";
  /** Schema of the word. Names and values have that of their parent. */
  node: ConfigNode;
}

/** @throws PathError if the path is incomplete or does not exist in the version */
export function setPath(tree: Tree, schema: ConfigNode, words: string[]): void {
  const steps = stepsOf(schema, words);
  const last = steps.at(-1);
  if (!last || (last.role === "word" && ["leaf", "multi", "tag"].includes(last.node.kind))) throw invalid(words, "");
  let at = tree;
  for (const { word, role, node } of steps) {
    if (role === "value" && node.kind === "leaf") for (const value of Object.keys(at)) delete at[value];
    at[word] ??= {};
    at = at[word];
  }
}

/**
 * Deletes everything at a path. Groups are kept even if they are empty, as on a real router.
 * @throws PathError if the path does not exist in the version or in the configuration
 */
export function deletePath(tree: Tree, schema: ConfigNode, words: string[]): void {
  const steps = stepsOf(schema, words);
  const parent = treeAt(tree, ...words.slice(0, -1));
  const last = steps.at(-1);
  if (!parent || !last || !(last.word in parent)) {
    throw new PathError("Nothing to delete (the specified node does not exist)");
  }
  delete parent[last.word];
  // A word that requires a name or value is deleted with the last one.
  if (last.role !== "word" && Object.keys(parent).length === 0) {
    const grandparent = treeAt(tree, ...words.slice(0, -2));
    if (grandparent) delete grandparent[words.at(-2) ?? ""];
  }
}

/** Returns the output of `show configuration commands` without the word `set`. */
export function linesOf(tree: Tree, schema: ConfigNode): string[] {
  const lines: string[] = [];
  const walk = (at: Tree, node: ConfigNode, takesName: boolean, path: string[]): void => {
    const words = Object.keys(at).sort();
    if (words.length === 0 && path.length > 0) lines.push(path.join(" "));
    for (const word of words) {
      const inside = at[word] ?? {};
      const child = takesName ? node : node.children?.[word];
      if (node.kind === "leaf" || node.kind === "multi") lines.push([...path, `'${word}'`].join(" "));
      else if (child) walk(inside, child, !takesName && child.kind === "tag", [...path, word]);
    }
  };
  walk(tree, schema, false, []);
  return lines;
}

export function treeAt(tree: Tree, ...path: string[]): Tree | undefined {
  return path.reduce<Tree | undefined>((at, word) => at?.[word], tree);
}

function stepsOf(schema: ConfigNode, words: string[]): Step[] {
  const steps: Step[] = [];
  let node = schema;
  let takesName = false;
  for (const [index, word] of words.entries()) {
    if (takesName) {
      steps.push({ word, role: "name", node });
      takesName = false;
    } else if (node.kind === "leaf" || node.kind === "multi") {
      if (steps.at(-1)?.role === "value") throw invalid(words.slice(0, index), word);
      steps.push({ word, role: "value", node });
    } else {
      const child = node.children?.[word];
      if (!child) throw invalid(words.slice(0, index), word);
      node = child;
      takesName = child.kind === "tag";
      steps.push({ word, role: "word", node });
    }
  }
  return steps;
}

function invalid(path: string[], word: string): PathError {
  return new PathError(`Configuration path: ${[...path, `[${word}]`].join(" ")} is not valid`);
}
