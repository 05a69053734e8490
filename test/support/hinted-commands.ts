/** Finds the hints in Orrery's sources, without running them. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";

const root = join(import.meta.dirname, "../..");

interface Place {
  file: string;
  line: number;
}

export interface SourceCall extends Place {
  name: string;
  /** Possible values of the first argument. */
  values: string[];
  /** Text that follows the call in its message. */
  rest: string;
  isInFunction: boolean;
}

/** Values of the expressions that are not the name of a stack, node or host. */
export type Samples = Record<string, string[]>;

export function sourcesWithHints(): ts.SourceFile[] {
  return globSync("{components,src/!(lab|setup)}/**/*.ts", { cwd: root })
    .filter((file) => file !== "src/config/command-name.ts")
    .map((file) => ts.createSourceFile(file, readFileSync(join(root, file), "utf8"), ts.ScriptTarget.Latest, true));
}

/** Returns the calls of some functions, and all texts. */
export function readSources(names: string[], samples: Samples) {
  const calls: SourceCall[] = [];
  const texts: (Place & { text: string })[] = [];
  for (const source of sourcesWithHints()) {
    const file = source.fileName;
    const placeOf = (node: ts.Node) => ({ file, line: source.getLineAndCharacterOfPosition(node.getStart()).line + 1 });
    const visit = (node: ts.Node): void => {
      if (ts.isStringLiteralLike(node)) texts.push({ ...placeOf(node), text: node.text });
      if (ts.isTemplateExpression(node)) texts.push({ ...placeOf(node), text: textOf(node.head, node.templateSpans) });
      if (ts.isCallExpression(node) && ts.isIdentifier(node.expression) && names.includes(node.expression.text)) {
        const { parent } = node;
        calls.push({
          ...placeOf(node),
          name: node.expression.text,
          values: valuesOf(node.arguments[0], samples),
          rest: ts.isTemplateSpan(parent)
            ? textOf(
                parent.literal,
                parent.parent.templateSpans.filter(({ pos }) => pos > parent.pos),
              )
            : "",
          isInFunction: ts.findAncestor(node, ts.isFunctionLike) !== undefined,
        });
      }
      ts.forEachChild(node, visit);
    };
    visit(source);
  }
  return { calls, texts };
}

function textOf(start: { text: string }, spans: readonly ts.TemplateSpan[]): string {
  return [start.text, ...spans.map(({ literal }) => literal.text)].join("luna");
}

/** Follows conditions, lists and local constants. Every other expression has the value `luna`. */
function valuesOf(node: ts.Expression, samples: Samples): string[] {
  const of = (part: ts.Expression): string[] => valuesOf(part, samples);
  if (Object.hasOwn(samples, node.getText())) return samples[node.getText()];
  if (ts.isStringLiteralLike(node)) return [node.text];
  if (ts.isParenthesizedExpression(node) || ts.isSpreadElement(node)) return of(node.expression);
  if (ts.isConditionalExpression(node)) return [...of(node.whenTrue), ...of(node.whenFalse)];
  if (ts.isArrayLiteralExpression(node)) return combinations(node.elements.map(of), " ");
  if (ts.isTemplateExpression(node)) {
    const parts = node.templateSpans.flatMap(({ expression, literal }) => [of(expression), [literal.text]]);
    return combinations([[node.head.text], ...parts], "");
  }
  if (
    ts.isCallExpression(node) &&
    ts.isPropertyAccessExpression(node.expression) &&
    node.expression.name.text === "join"
  ) {
    return of(node.expression.expression);
  }
  const value = ts.isIdentifier(node) && constantOf(node.text, node.parent);
  return value ? of(value) : ["luna"];
}

export function constantOf(name: string, scope: ts.Node | undefined): ts.Expression | undefined {
  if (!scope || (ts.isFunctionLike(scope) && scope.parameters.some((each) => each.name.getText() === name)))
    return undefined;
  const statements = ts.isBlock(scope) || ts.isSourceFile(scope) ? scope.statements.filter(ts.isVariableStatement) : [];
  const found = statements
    .flatMap(({ declarationList }) => declarationList.declarations)
    .find((each) => each.name.getText() === name);
  return found ? found.initializer : constantOf(name, scope.parent);
}

export function combinations(parts: string[][], separator: string): string[] {
  return parts.reduce(
    (starts, part) => starts.flatMap((start) => part.map((next) => [start, next].filter(Boolean).join(separator))),
    [""],
  );
}
