/**
 * Generates the tables for input validation from the SDKs' type declarations: `node src/lab/schema/extract.ts`. Run it
 * after updating an SDK.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import ts from "typescript";
import { loadSchema, type Table } from "./check-inputs.ts";

/** Packages whose inputs the lab checks. To support another resource, add its token to the package's file. */
export const packages = ["proxmoxve", "talos", "kubernetes", "command"];

/** Returns the text of a package's file: the inputs of its resources and functions, with all nested types. */
export function extract(name: string): string {
  const { module, inputs } = loadSchema(name);
  const folder = fileURLToPath(new URL(`../../../node_modules/${module}`, import.meta.url));
  const version = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")).version as string;
  const nested = nestedInterfaces(folder);
  const types: Record<string, Table> = {};
  const pending: string[] = [];
  const toTable = (declaration: ts.InterfaceDeclaration | undefined): Table => {
    const table: Table = {};
    for (const member of declaration?.members ?? []) {
      if (!ts.isPropertySignature(member) || !member.type) continue;
      const type = expressionOf(member.type, (typeName) => pending.push(typeName));
      table[(member.name as ts.Identifier).text] = member.questionToken ? type : `${type}!`;
    }
    return table;
  };
  const argsOf = (token: string): Table => {
    const [, modulePath = "", typeName = ""] = token.split(":");
    // The module `helm.sh/v3` is in the folder `helm/v3`.
    const path = modulePath.replace(/^index\//, "").replace(/^(\w+)\.\w+\//, "$1/");
    const source = sourceOf(folder, path, `${path}/${typeName[0]?.toLowerCase()}${typeName.slice(1)}`);
    return toTable(interfacesIn(source.statements).get(`${typeName[0]?.toUpperCase()}${typeName.slice(1)}Args`));
  };
  const tables = Object.fromEntries(Object.keys(inputs).map((token) => [token, argsOf(token)]));
  for (let typeName = pending.pop(); typeName !== undefined; typeName = pending.pop()) {
    types[typeName] ??= toTable(nested.get(typeName));
  }
  const sorted = Object.fromEntries(Object.entries(types).sort(([a], [b]) => (a < b ? -1 : 1)));
  return `${JSON.stringify({ module, version, inputs: tables, types: sorted }, null, 2)}\n`;
}

/** Module names in tokens are in camel case; the folders of some SDKs are in lower case. */
function sourceOf(folder: string, ...paths: string[]): ts.SourceFile {
  const lower = paths.map((path) => path.replace(/^[^/]+/, (module) => module.toLowerCase()));
  const candidates = [...paths, ...lower].map((each) => join(folder, `${each}.d.ts`));
  const file = candidates.find((candidate) => existsSync(candidate));
  if (!file) throw new Error(`none of ${candidates.join(", ")} exists`);
  return ts.createSourceFile(file, readFileSync(file, "utf8"), ts.ScriptTarget.Latest, false);
}

/** Returns interfaces by their name with the modules around them, such as `cluster.firewall.security.GroupLegacyRule`. */
function interfacesIn(statements: readonly ts.Statement[], prefix = ""): Map<string, ts.InterfaceDeclaration> {
  const entries = statements.flatMap((statement): [string, ts.InterfaceDeclaration][] => {
    if (ts.isInterfaceDeclaration(statement)) return [[`${prefix}${statement.name.text}`, statement]];
    if (!ts.isModuleDeclaration(statement) || !statement.body || !ts.isModuleBlock(statement.body)) return [];
    return [...interfacesIn(statement.body.statements, `${prefix}${statement.name.text}.`)];
  });
  return new Map(entries);
}

function nestedInterfaces(folder: string): Map<string, ts.InterfaceDeclaration> {
  const isThere = existsSync(join(folder, "types/input.d.ts"));
  return isThere ? interfacesIn(sourceOf(folder, "types/input").statements) : new Map();
}

function expressionOf(node: ts.TypeNode, refer: (typeName: string) => void): string {
  if (node.kind === ts.SyntaxKind.StringKeyword) return "string";
  if (node.kind === ts.SyntaxKind.NumberKeyword) return "number";
  if (node.kind === ts.SyntaxKind.BooleanKeyword) return "boolean";
  if (node.kind === ts.SyntaxKind.AnyKeyword || node.kind === ts.SyntaxKind.UnknownKeyword) return "any";
  if (ts.isLiteralTypeNode(node)) return "string";
  if (ts.isArrayTypeNode(node)) return `[${expressionOf(node.elementType, refer)}]`;
  if (ts.isUnionTypeNode(node)) {
    const options = node.types.filter(({ kind }) => kind !== ts.SyntaxKind.UndefinedKeyword);
    const [option, ...others] = new Set(options.map((each) => expressionOf(each, refer)));
    if (option !== undefined && others.length === 0) return option;
  }
  if (ts.isTypeLiteralNode(node)) {
    const [member] = node.members;
    if (member && ts.isIndexSignatureDeclaration(member)) return `{${expressionOf(member.type, refer)}}`;
  }
  if (ts.isTypeReferenceNode(node)) return referenceExpression(node, refer);
  throw new Error(`unsupported type ${ts.SyntaxKind[node.kind]}`);
}

function referenceExpression(node: ts.TypeReferenceNode, refer: (typeName: string) => void): string {
  const name = entityText(node.typeName);
  const [argument] = node.typeArguments ?? [];
  if (name === "pulumi.Input" && argument) return expressionOf(argument, refer);
  if (name.startsWith("pulumi.asset.")) return "asset";
  if (name.startsWith("enums.")) return "string";
  const typeName = name.replace(/^inputs\./, "");
  refer(typeName);
  return `@${typeName}`;
}

function entityText(name: ts.EntityName): string {
  return ts.isIdentifier(name) ? name.text : `${entityText(name.left)}.${name.right.text}`;
}

if (import.meta.main) {
  for (const name of packages) writeFileSync(new URL(`./${name}.json`, import.meta.url), extract(name));
}
