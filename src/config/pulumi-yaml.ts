/**
 * Finds valid YAML 1.2 that the Pulumi CLI cannot read, because its library implements a part of YAML 1.1.
 * Source: gopkg.in/yaml.v3, v3.0.1: readerc.go, scannerc.go, parserc.go.
 */
import { CST, type Document, isCollection, isMap, isScalar, Lexer, type Node, visit } from "yaml";
import { describeCharacter } from "./characters.ts";
import type { TextProblem } from "./limits.ts";

const cannot = "which the Pulumi CLI cannot read";

/** Control characters, and the characters that only YAML 1.1 treats as line breaks. */
const unreadable = /[^\t\n\r\x20-\x7e\xa0-\u2027\u202a-\ufffd\u{10000}-\u{10ffff}]/u;

/** Returns the first place that the Pulumi CLI would fail on. */
export function unreadableForPulumi(document: Document.Parsed, text: string): TextProblem | undefined {
  const character = text.match(unreadable);
  if (character) {
    const message = `contains ${describeCharacter(character[0])}, ${cannot}`;
    return { offset: character.index ?? 0, message, hint: "remove it" };
  }
  return tokenProblem(text) ?? nodeProblem(document, text);
}

function tokenProblem(text: string): TextProblem | undefined {
  let offset = 0;
  let flowLevel = 0;
  // A tab can follow a scalar on its line, but not an indicator of a block.
  let isAfterIndicator = false;
  let isScalarNext = false;
  let isLineStart = true;
  // In brackets, only the lines that could continue a scalar cannot start with a tab.
  let isAfterPlain = false;
  for (const token of new Lexer().lex(text)) {
    // The lexer adds control characters to mark documents and scalars.
    if ([CST.DOCUMENT, CST.FLOW_END, CST.SCALAR].includes(token)) {
      isScalarNext = token === CST.SCALAR;
      continue;
    }
    const at = offset;
    offset += token.length;
    if (isScalarNext) {
      isScalarNext = false;
      isAfterIndicator = false;
      isAfterPlain = true;
      isLineStart = token.endsWith("\n");
      continue;
    }
    if (token === "[" || token === "{") flowLevel += 1;
    if (token === "]" || token === "}") flowLevel -= 1;
    if (/^[ \t]+$/.test(token)) {
      if (token.includes("\t") && (flowLevel === 0 ? isLineStart || isAfterIndicator : isLineStart && isAfterPlain)) {
        return {
          offset: at + token.indexOf("\t"),
          message: `has a tab, ${cannot} here`,
          hint: "remove it, or use spaces",
        };
      }
      continue;
    }
    isLineStart = token.endsWith("\n");
    isAfterPlain &&= isLineStart;
    isAfterIndicator = token === "-" || token === "?";
    if (token.startsWith("%") && !/^%(YAML +1\.1|TAG )/.test(token)) {
      return { offset: at, message: `has a directive, ${cannot}`, hint: "remove the line" };
    }
    if (token.startsWith("&") && !/^&[\w-]+$/.test(token)) {
      return {
        offset: at,
        message: `has an anchor with special characters, ${cannot}`,
        allowed: 'letters, digits, "-" and "_"',
        hint: "put text that starts with & in quotes",
      };
    }
  }
  return undefined;
}

function nodeProblem(document: Document.Parsed, text: string): TextProblem | undefined {
  let found: TextProblem | undefined;
  visit(document, {
    Node(key, node, ancestors) {
      const isInFlow = ancestors.some((ancestor) => isCollection(ancestor) && ancestor.flow);
      const problem = (key === "key" && keyProblem(node)) || scalarProblem(node, text, isInFlow);
      if (!problem) return undefined;
      found = { offset: node.range?.[0] ?? 0, ...problem };
      return visit.BREAK;
    },
  });
  return found;
}

type Reason = Omit<TextProblem, "offset">;

function keyProblem(node: Node): Reason | undefined {
  // An unquoted `{{ name }}` also has an object as a key. It is skipped here, and reported later as a placeholder.
  if (isCollection(node) && !(isMap(node) && node.flow))
    return { message: `has a list or an object as a key, ${cannot}` };
  if (!isScalar(node) || node.value !== null) return undefined;
  return { message: `has an empty key, ${cannot}`, hint: "write a name before the colon" };
}

function scalarProblem(node: Node, text: string, isInFlow: boolean): Reason | undefined {
  if (!isScalar(node) || !node.range) return undefined;
  const source = text.slice(node.range[0], node.range[1]);
  if (node.type === "PLAIN" && isInFlow && /^:|\?/.test(source)) {
    const what = source.startsWith(":") ? "starts with a colon" : "has a question mark";
    return { message: `a value in brackets ${what}, ${cannot}`, hint: "put the value in quotes" };
  }
  const escapes = node.type === "QUOTE_DOUBLE" ? (source.match(/\\(u[0-9a-f]{4}|.)/gis) ?? []) : [];
  const unknown = escapes.find((sequence) => /^\\(\/|ud[89a-f])/i.test(sequence));
  return unknown
    ? { message: `has the escape sequence ${unknown}, ${cannot}`, hint: "write the character itself" }
    : undefined;
}
