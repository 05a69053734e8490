/**
 * Reads the descriptions of keys from their TSDoc comments. Unlike Zod's metadata, these also appear in an editor, for the
 * arguments of `Cluster`.
 */
import { globSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { builtInFiles } from "../../src/catalogue/index.ts";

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
  const module = checker().getSymbolAtLocation(sourceFile(file));
  const schema = module && checker().tryGetMemberInModuleExports(exportName, module);
  return commentsOf(schema && checker().getTypeOfSymbol(schema));
}

/** Returns the comments of the schema that an add-on file passes to `defineAddon` as `settings`. */
export function readSettingComments(file: string): Commented {
  const call = sourceFile(file).statements.find(ts.isExportAssignment)?.expression;
  const fields = call && ts.isCallExpression(call) ? call.arguments[0] : undefined;
  return commentsOf(member(fields && checker().getTypeAtLocation(fields), "settings"));
}

/** The type of a Zod schema has the same `def` as the schema itself. */
function commentsOf(schema: ts.Type | undefined): Commented {
  const def = member(schema, "def");
  const wrapped = member(def, "innerType") ?? member(def, "in");
  if (wrapped) return commentsOf(wrapped);
  const [shape, options] = [member(def, "shape"), member(def, "options")];
  return {
    comments: new Map(shape?.getProperties().map((key) => [key.name, commentOf(key)])),
    child: (key) => commentsOf(member(shape, key)),
    options: () => (options ? checker().getTypeArguments(options as ts.TypeReference) : []).map(commentsOf),
    element: () => commentsOf(member(def, "element") ?? member(def, "valueType")),
  };
}

function commentOf(key: ts.Symbol): KeyComment {
  const oneLine = (parts?: ts.SymbolDisplayPart[]) => ts.displayPartsToString(parts).replace(/\s+/g, " ").trim();
  const text = oneLine(key.getDocumentationComment(checker()));
  const defaultText = oneLine(key.getJsDocTags(checker()).find(({ name }) => name === "default")?.text);
  return defaultText ? { text, defaultText } : { text };
}

function member(type: ts.Type | undefined, name: string): ts.Type | undefined {
  const symbol = type?.getProperty(name);
  return symbol && checker().getTypeOfSymbol(symbol);
}

let loaded: ts.Program | undefined;

function program(): ts.Program {
  loaded ??= ts.createProgram(
    [...globSync(join(import.meta.dirname, "../../src/config/*.ts")), ...builtInFiles().values()],
    {
      module: ts.ModuleKind.NodeNext,
      lib: ["lib.es2025.d.ts"],
      strict: true,
      types: [],
    },
  );
  return loaded;
}

function checker(): ts.TypeChecker {
  return program().getTypeChecker();
}

function sourceFile(file: string): ts.SourceFile {
  const source = program().getSourceFile(file);
  if (!source) throw new Error(`${file} is neither in config nor an add-on of the catalogue`);
  return source;
}
