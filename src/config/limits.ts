/** Size limits of a stack file. They are far above what clusters need, and keep every check quick. */

import { type Document, isMap, isScalar, isSeq, visit } from "yaml";
import type { Problem } from "./problem.ts";

export const limits = {
  fileBytes: 8 * 2 ** 20,
  /** Higher than the limit of a patch, so that an inline patch that is too large gets its more specific message. */
  valueCharacters: 4 * 2 ** 20,
  /** YAML only allows longer keys in the explicit `? key` syntax. */
  keyCharacters: 1000,
  entries: 2000,
  depth: 64,
  /** Lexer tokens, each of which needs a few hundred bytes of memory. A typical line has about six. */
  tokens: 2_000_000,
  /** Limited because the YAML library searches all anchors and aliases for each alias. */
  aliases: 2000,
  /** Problems that are reported for one file. */
  problems: 100,
};

/** A problem at a position in the text of a file. */
export interface TextProblem {
  offset: number;
  message: string;
  allowed?: string;
  hint?: string;
}

export function tooDeep(depth: number): { message: string; allowed: string } {
  return { message: "is nested too deeply", allowed: `at most ${depth} levels` };
}

/**
 * Returns the first problems of a file or a patch, followed by a problem that reports their total number.
 * @param path of the patch. @default the whole file
 */
export function firstProblems(problems: Problem[], path = ""): Problem[] {
  // One extra problem is allowed for the line with the total, so that a second call changes nothing.
  if (problems.length <= limits.problems + 1) return problems;
  const file = problems[0]?.file;
  const message = `has ${problems.length} problems; only the first ${limits.problems} are shown`;
  return [...problems.slice(0, limits.problems), { ...(file && { file }), path, message }];
}

/**
 * Returns the first value that exceeds a limit.
 * @param omitted numbers of entries that the parser has left out, by the offset of their object or list
 */
export function exceededLimit(document: Document.Parsed, omitted: Map<number, number>): TextProblem | undefined {
  let found: TextProblem | undefined;
  visit(document, {
    Node(key, node, ancestors) {
      const report = (message: string, allowed: string) => {
        found = { offset: node.range?.[0] ?? 0, message, allowed };
        return visit.BREAK;
      };
      if (isScalar(node) && typeof node.value === "string") {
        const most = key === "key" ? limits.keyCharacters : limits.valueCharacters;
        const what = key === "key" ? "a key" : "a value";
        if (node.value.length > most) return report(`${what} has ${node.value.length} characters`, `at most ${most}`);
      }
      if (!isMap(node) && !isSeq(node)) return undefined;
      if (node.items.length > limits.entries) {
        const count = node.items.length + (omitted.get(node.range?.[0] ?? 0) ?? 0);
        return report(`${isMap(node) ? "an object" : "a list"} has ${count} entries`, `at most ${limits.entries}`);
      }
      const depth = ancestors.filter((ancestor) => isMap(ancestor) || isSeq(ancestor)).length;
      if (depth < limits.depth) return undefined;
      const { message, allowed } = tooDeep(limits.depth);
      return report(message, allowed);
    },
  });
  return found;
}
