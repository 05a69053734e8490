/**
 * Reads the descriptions of keys from their TSDoc comments. Unlike Zod's metadata, these also appear in an editor, for the
 * arguments of `Cluster`.
 */
import { dirname, join } from "node:path";
import ts from "typescript";

/** Comments in the source of a schema, and the sources of its child schemas. */
export interface Commented {
  /** Comments by key; empty if the schema is not an object. */
  comments: Map<string, KeyComment>;
  child(key: string): Commented;
  /** Returns the sources of a union's members, in order. */
  options(): Commented[];
  /** Returns the source of the values of a record or the items of an array. */
  element(): Commented;
}

/** The TSDoc comment of one key. */
export interface KeyComment {
  text: string;
  /** Text after `@default`. */
  defaultText?: string;
}

export function readComments(file: string, exportName: string): Commented {
  return sourceOf(resolve({ file, name: exportName }));
}

/** Returns the comments of the schema that an add-on file passes to `defineAddon` as `settings`. */
export function readSettingComments(file: string): Commented {
  const call = parse(file).statements.find(ts.isExportAssignment)?.expression;
  const fields = call && ts.isCallExpression(call) ? call.arguments[0] : undefined;
  const properties = fields && ts.isObjectLiteralExpression(fields) ? [...fields.properties] : [];
  const named = properties.filter(ts.isPropertyAssignment).find(({ name }) => name.getText() === "settings");
  return named ? sourceOf({ expression: named.initializer, file }) : readComments(file, "settings");
}

interface Located {
  expression: ts.Expression;
  file: string;
}

function sourceOf(located: Located | undefined): Commented {
  const empty: Commented = {
    comments: new Map(),
    child: () => empty,
    options: () => [],
    element: () => empty,
  };
  if (!located) return empty;
  const properties = located ? objectProperties(located) : new Map();
  return {
    comments: new Map([...properties].map(([key, { node }]) => [key, commentOf(node)])),
    child(key) {
      const property = properties.get(key);
      return property ? sourceOf({ expression: property.node.initializer, file: property.file }) : empty;
    },
    options() {
      const { call, file } = baseCall(located);
      const list = call?.arguments.find((argument) => ts.isArrayLiteralExpression(argument));
      if (!list || !ts.isArrayLiteralExpression(list)) return [];
      return list.elements.map((expression) => sourceOf({ expression, file }));
    },
    element() {
      const { call, file } = baseCall(located);
      const last = call?.arguments.findLast((argument) => !ts.isObjectLiteralExpression(argument));
      return last ? sourceOf({ expression: last, file }) : empty;
    },
  };
}

/**
 * Returns the keys of an object schema with their declarations, including those from `.extend`, `.omit` and other
 * schemas.
 */
function objectProperties(located: Located): Map<string, { node: ts.PropertyAssignment; file: string }> {
  const found = new Map<string, { node: ts.PropertyAssignment; file: string }>();
  let at: Located | undefined = located;
  while (at) {
    const { expression, file }: Located = at;
    if (ts.isIdentifier(expression)) {
      at = resolve({ file, name: expression.text });
    } else if (ts.isCallExpression(expression) && ts.isPropertyAccessExpression(expression.expression)) {
      const method = expression.expression.name.text;
      const [argument] = expression.arguments;
      if (
        /^(strictObject|looseObject|object|extend)$/.test(method) &&
        argument &&
        ts.isObjectLiteralExpression(argument)
      ) {
        for (const property of argument.properties) {
          if (!ts.isPropertyAssignment(property)) continue;
          const key = property.name.getText().replace(/^["']|["']$/g, "");
          if (!found.has(key)) found.set(key, { node: property, file });
        }
      }
      at = { expression: expression.expression.expression, file };
    } else {
      at = undefined;
    }
  }
  return found;
}

/** Returns the innermost call of a chain: `z.record(...)` of `z.record(...).default({})`. */
function baseCall(located: Located): { call?: ts.CallExpression; file: string } {
  let { expression, file } = located;
  while (true) {
    if (ts.isIdentifier(expression)) {
      const target = resolve({ file, name: expression.text });
      if (!target) return { file };
      ({ expression, file } = target);
    } else if (ts.isCallExpression(expression) && ts.isPropertyAccessExpression(expression.expression)) {
      const receiver: ts.Expression = expression.expression.expression;
      if (ts.isIdentifier(receiver) && receiver.text === "z") return { call: expression, file };
      expression = receiver;
    } else {
      return { file };
    }
  }
}

/** Finds the declaration of a name in a file or in the file it is imported from. */
function resolve(required: { file: string; name: string }): Located | undefined {
  const source = parse(required.file);
  for (const statement of source.statements) {
    if (ts.isVariableStatement(statement)) {
      for (const { name, initializer } of statement.declarationList.declarations) {
        if (initializer && name.getText(source) === required.name)
          return { expression: initializer, file: required.file };
      }
    }
    const bindings = ts.isImportDeclaration(statement) ? statement.importClause?.namedBindings : undefined;
    if (ts.isImportDeclaration(statement) && bindings && ts.isNamedImports(bindings)) {
      const from = (statement.moduleSpecifier as ts.StringLiteral).text;
      const imported = bindings.elements.find((element) => element.name.text === required.name);
      if (imported && from.startsWith(".")) {
        return resolve({
          file: join(dirname(required.file), from),
          name: (imported.propertyName ?? imported.name).text,
        });
      }
    }
  }
  return undefined;
}

const parsed = new Map<string, ts.SourceFile>();

function parse(file: string): ts.SourceFile {
  const known = parsed.get(file);
  if (known) return known;
  const source = ts.createSourceFile(file, ts.sys.readFile(file) ?? "", ts.ScriptTarget.Latest, true);
  parsed.set(file, source);
  return source;
}

function commentOf(node: ts.Node): KeyComment {
  const text = ts
    .getJSDocCommentsAndTags(node)
    .filter((part) => ts.isJSDoc(part))
    .map((part) => ts.getTextOfJSDocComment(part.comment) ?? "")
    .join(" ")
    .replace(/\s+/g, " ")
    .trim();
  const tag = ts.getJSDocTags(node).find(({ tagName }) => tagName.text === "default");
  const defaultText = tag && ts.getTextOfJSDocComment(tag.comment)?.replace(/\s+/g, " ").trim();
  return defaultText ? { text, defaultText } : { text };
}
