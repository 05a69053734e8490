import { createRequire } from "node:module";
import { z } from "zod";
import { problemsOf } from "../../config/issues.ts";
import { describe } from "../../config/problems.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { isUnknown, type Properties, signatureKey, withoutNotes } from "../protocol/properties.ts";
import type { CheckFailure } from "../protocol/provider.ts";

/**
 * Properties of one object: name to type expression. An expression is `string`, `number`, `boolean`, `any`, `asset`,
 * `@Name` for another table, `[type]` for a list, or `{type}` for a map; a trailing `!` marks it required.
 */
export type Table = Record<string, string>;

/** Inputs of a package's resources and functions, extracted from its SDK by `extract.ts`. */
interface PackageSchema {
  /** SDK on npm. */
  module: string;
  version: string;
  /** By token of the resource or function. */
  inputs: Record<string, Table>;
  /** Nested objects by name. */
  types: Record<string, Table>;
}

const require = createRequire(import.meta.url);

/** Loads the tables of a package: `proxmoxve`, `talos`, `kubernetes` or `command`. */
export function loadSchema(name: string): PackageSchema {
  return require(`./${name}.json`);
}

/** Signatures of assets and archives in Pulumi's wire format. */
const assetSignatures = ["c44067f5952c0a294b673a41bacd8c17", "0def7320c3a5731c473e5ecbe6d01bc7"];

const plainTypes: Record<string, z.ZodType> = {
  string: z.string(),
  number: z.number(),
  boolean: z.boolean(),
  any: z.unknown(),
  asset: z.looseObject({ [signatureKey]: z.enum(assetSignatures) }),
};

const types = new Map<string, z.ZodType>();

/** Validates the inputs of a resource or function: unknown, missing and wrongly typed properties at all levels. */
export function checkInputs(token: string, inputs: Properties): CheckFailure[] {
  const schema = loadSchema(token.split(":")[0] ?? "");
  const table = schema.inputs[token];
  if (!table) return [{ property: "", reason: `${schema.module} has no resource type or function ${token}` }];
  const type = types.get(token) ?? typeOfTable(table, schema);
  types.set(token, type);
  return failuresOf(type, inputs);
}

function typeOfTable(table: Table, schema: PackageSchema): z.ZodType {
  const typeOf = (expression: string): z.ZodType => {
    const inner = expression.slice(1, -1);
    if (expression.startsWith("[")) return z.array(typeOf(inner));
    if (expression.startsWith("{")) return z.record(z.string(), typeOf(inner));
    if (expression.startsWith("@")) return typeOfTable(schema.types[expression.slice(1)] as Table, schema);
    return plainTypes[expression] as z.ZodType;
  };
  const properties = Object.entries(table).map(([name, expression]) => [
    name,
    expression.endsWith("!") ? typeOf(expression.slice(0, -1)) : typeOf(expression).optional(),
  ]);
  return z.strictObject(Object.fromEntries(properties));
}

/** Validates inputs. Accepts values that are not known yet. The reasons contain no values, which can be secret. */
export function failuresOf(type: z.ZodType, inputs: Properties): CheckFailure[] {
  const given = withoutNotes(inputs);
  const issues = type.safeParse(given).error?.issues ?? [];
  const known = issues.filter(({ path }) => !isUnknown(valueAt(given, path)));
  return problemsOf(known, type, given).map(({ path, value, message, allowed, hint }) => {
    const problem = { path: "", message, allowed, ...(value === undefined ? { hint } : {}) };
    return { property: path, reason: describe(problem) };
  });
}

/** Type of objects that can lack these properties and have others. */
export function withSome(properties: Record<string, z.ZodType>): z.ZodType {
  return z.looseObject(properties).partial();
}

/** Returns a failure for each given input that the real provider has, and the lab does not. */
export function unsupported(inputs: Properties, names: readonly string[]): CheckFailure[] {
  const given = names.filter((name) => inputs[name] !== undefined);
  return given.map((property) => ({ property, reason: "the lab does not support it" }));
}
