/** Finds the commands of `kubectl`, `talosctl` and `qm` in Orrery's hints, without running the sources. */
import ts from "typescript";
import { combinations, constantOf, sourcesWithHints } from "./hinted-commands.ts";

export interface ToolHint {
  /** File and line. */
  place: string;
  tool: string;
  /** An unknown value is `luna`. */
  args: string[];
  /** Whether `needsRealCluster` marks it. */
  isMarked: boolean;
}

const builders = ["cli", "cliWithoutStack", "downstreamCli", "toolFor"];

/** Values of the parameters of a local function. */
type Bindings = Record<string, string[]>;

/** Returns the texts that have a command for a host, and that `needsRealCluster` does not mark. */
export function unmarkedHostCommands(): { file: string; text: string }[] {
  const command = /(^|`|: |&& |run )(qm|pct|pve(um|sm|sh|cm)|ha-manager|helm|flux|bao) [a-z]+( |`|$)/;
  return sourcesWithHints().flatMap((source) => {
    const found: { file: string; text: string }[] = [];
    const visit = (node: ts.Node): void => {
      const { text = "" } = ts.isStringLiteralLike(node) || ts.isTemplateLiteralToken(node) ? node : {};
      if (command.test(text)) found.push({ file: source.fileName, text });
      if (!isMark(node)) ts.forEachChild(node, visit);
    };
    visit(source);
    return found;
  });
}

export function readToolHints(): ToolHint[] {
  const hints = new Map<string, ToolHint>();
  for (const source of sourcesWithHints()) {
    const visit = (node: ts.Node): void => {
      // A text of `needsRealCluster` has the value `luna` in the text around it.
      const isMarked = ts.findAncestor(node, isMark) !== undefined;
      const texts = ts.isTemplateExpression(node) || localFunction(node) ? valuesOf(node, {}) : [];
      for (const [, tool, rest] of texts.flatMap((text) => [...text.matchAll(/⟦(\w+)⟧([^⟦]*)/g)])) {
        const args = wordsOf(rest);
        const place = `${source.fileName}:${source.getLineAndCharacterOfPosition(node.getStart()).line + 1}`;
        const key = `${source.fileName} ${tool} ${args} ${isMarked}`;
        if (!hints.has(key)) hints.set(key, { place, tool, args, isMarked });
      }
      ts.forEachChild(node, visit);
    };
    if (/kubectl|talosctl|qm\(/.test(source.text)) visit(source);
  }
  return [...hints.values()];
}

function wordsOf(rest: string): string[] {
  const [line] = rest.split(/`|[;,] | \| | && |\)|\n/);
  return (line.match(/(?:'[^']*'|<[^>]*>|\S)+/g) ?? []).map((word) =>
    word.replace(/<[^>]*>/g, "luna").replaceAll("'", ""),
  );
}

function isMark(node: ts.Node): boolean {
  return ts.isCallExpression(node) && node.expression.getText() === "needsRealCluster";
}

/** Returns the parameters and the result of the function that a node calls, if the same file defines it. */
function localFunction(node: ts.Node) {
  if (!ts.isCallExpression(node) || !ts.isIdentifier(node.expression)) return undefined;
  const name = node.expression.text;
  const found =
    constantOf(name, node.parent) ??
    node.getSourceFile().statements.find((each) => ts.isFunctionDeclaration(each) && each.name?.text === name);
  if (!found || !ts.isFunctionLike(found) || !found.body) return undefined;
  const result = ts.isBlock(found.body) ? found.body.statements.find(ts.isReturnStatement)?.expression : found.body;
  return result && ts.isTemplateExpression(result) ? { parameters: found.parameters, result } : undefined;
}

/** Follows conditions, lists, constants and local functions. A tool becomes `⟦kubectl⟧`, and everything else `luna`. */
function valuesOf(node: ts.Node, bindings: Bindings, depth = 0): string[] {
  const of = (part: ts.Node, inner = bindings): string[] => [...new Set(valuesOf(part, inner, depth + 1))].slice(0, 32);
  if (depth > 12) return ["luna"];
  if (ts.isStringLiteralLike(node)) return [node.text];
  if (ts.isParenthesizedExpression(node) || ts.isSpreadElement(node)) return of(node.expression);
  if (ts.isConditionalExpression(node)) return [...of(node.whenTrue), ...of(node.whenFalse)];
  if (ts.isArrayLiteralExpression(node) && node.elements.length < 12)
    return combinations(
      node.elements.map((each) => of(each)),
      " ",
    );
  if (ts.isTemplateExpression(node)) {
    const parts = node.templateSpans.flatMap(({ expression, literal }) => [of(expression), [literal.text]]);
    return combinations([[node.head.text], ...parts], "");
  }
  if (ts.isCallExpression(node)) {
    const name = node.expression.getText();
    if (name === "qm") return ["⟦qm⟧"];
    if (name === "talosctlOf") return ["⟦talosctl⟧"];
    if (builders.includes(name)) return of(node.arguments[0]).map((tool) => (/ctl$/.test(tool) ? `⟦${tool}⟧` : tool));
    if (name.endsWith(".join")) return of(node.expression.expression);
    const { parameters, result } = localFunction(node) ?? {};
    if (!result) return ["luna"];
    const given = node.arguments.map((value, index) => [parameters[index]?.name.getText(), of(value)]);
    return of(result, { ...bindings, ...Object.fromEntries(given) });
  }
  const tool = /^(?:\w+\.)?(kubectl|talosctl)$/.exec(node.getText())?.[1];
  if (tool) return [`⟦${tool}⟧`];
  if (!ts.isIdentifier(node)) return ["luna"];
  if (Object.hasOwn(bindings, node.text)) return bindings[node.text];
  const parameter = ts
    .findAncestor(node, ts.isFunctionDeclaration)
    ?.parameters.find(({ name }) => name.getText() === node.text);
  const value = constantOf(node.text, node.parent) ?? parameter?.initializer;
  return value ? of(value) : ["luna"];
}
