/** Finds the valid keys and numbers of zod schemas at a path. */
import type { z } from "zod";

interface Definition {
  type: string;
  innerType?: z.core.$ZodType;
  shape?: Record<string, z.core.$ZodType>;
  keyType?: z.core.$ZodType;
  entries?: Record<string, string>;
  valueType?: z.core.$ZodType;
  element?: z.core.$ZodType;
  options?: z.core.$ZodType[];
  discriminator?: string;
  values?: unknown[];
  protocol?: RegExp;
  checks?: { _zod: { def: { check: string; value?: number; inclusive?: boolean } } }[];
}

/**
 * Returns the schemas for the value at a path. There are several if the value matches more than one option of a union.
 */
export function schemasAt(schema: z.core.$ZodType, value: unknown, path: readonly PropertyKey[]): z.core.$ZodType[] {
  let schemas = alternatives(schema, value);
  let current = value;
  for (const segment of path) {
    current = child(current, segment);
    schemas = schemas.flatMap((parent) => {
      const next = childSchema(parent, segment);
      return next ? alternatives(next, current) : [];
    });
  }
  return schemas;
}

/** Returns the keys of the objects that these schemas describe. */
export function knownKeys(schemas: readonly z.core.$ZodType[]): string[] {
  const keysOf = ({ shape, keyType }: Definition): string[] =>
    Object.keys(shape ?? (keyType && definition(keyType).entries) ?? {});
  return [...new Set(schemas.map(definition).flatMap(keysOf))];
}

/**
 * Returns the paths of objects with a key, those closest to the root first: `nodes`, `workers.<name>`. Patches are
 * ignored.
 */
export function placesOf(root: z.core.$ZodType, key: string): string[] {
  const found: { path: string; depth: number }[] = [];
  const visit = (schema: z.core.$ZodType, path: string, depth: number) => {
    const { shape, valueType, options } = definitionOf(schema);
    if (shape && Object.hasOwn(shape, key) && path !== "") found.push({ path, depth });
    for (const [name, inner] of Object.entries(shape ?? {}))
      visit(inner, path === "" ? name : `${path}.${name}`, depth + 1);
    for (const option of options ?? []) visit(option, path, depth);
    if (valueType) visit(valueType, `${path}.<name>`, depth + 1);
  };
  visit(root, "", 0);
  return [...new Set(found.toSorted((a, b) => a.depth - b.depth).map(({ path }) => path))];
}

/** Returns the options of the union at a path that have a key, if the selected option does not. */
export function optionsWithKey(
  schema: z.core.$ZodType,
  value: unknown,
  path: readonly PropertyKey[],
  key: string,
): { discriminator: string; choices: string[] } | undefined {
  const parent = path.length === 0 ? [schema] : schemasAt(schema, value, path.slice(0, -1));
  for (const candidate of parent) {
    const here = path.length === 0 ? candidate : childSchema(candidate, path.at(-1) as PropertyKey);
    const union = here ? definition(unwrap(here)) : undefined;
    if (!union?.discriminator || !union.options) continue;
    const discriminator = union.discriminator;
    const choices = union.options
      .filter((option) => key in (definition(option).shape ?? {}))
      .flatMap((option) => literals(definition(option).shape?.[discriminator]));
    if (choices.length > 0) return { discriminator, choices };
  }
  return undefined;
}

/** Returns the limits of a number; `above` is exclusive. Undefined for other types and without limits. */
export function boundsOf(schema: z.core.$ZodType): { low?: number; above?: number; high?: number } | undefined {
  const { type, checks = [] } = definitionOf(schema);
  if (type !== "number") return undefined;
  const bounds: { low?: number; above?: number; high?: number } = {};
  for (const { _zod } of checks) {
    const { check, value, inclusive } = _zod.def;
    if (check === "greater_than") bounds[inclusive ? "low" : "above"] = value;
    if (check === "less_than" && inclusive) bounds.high = value;
  }
  return Object.keys(bounds).length > 0 ? bounds : undefined;
}

/** Returns the definition without wrappers such as optional and default. */
export function definitionOf(schema: z.core.$ZodType): Definition {
  return definition(unwrap(schema));
}

export function valueAt(value: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce(child, value);
}

function definition(schema: z.core.$ZodType): Definition {
  return schema._zod.def as unknown as Definition;
}

function unwrap(schema: z.core.$ZodType): z.core.$ZodType {
  const inner = definition(schema).innerType;
  return inner ? unwrap(inner) : schema;
}

function alternatives(schema: z.core.$ZodType, value: unknown): z.core.$ZodType[] {
  const plain = unwrap(schema);
  const { type, options, discriminator } = definition(plain);
  if (type !== "union" || !options) return [plain];
  const chosen = discriminator
    ? options.filter((option) =>
        literals(definition(option).shape?.[discriminator]).includes(String(child(value, discriminator))),
      )
    : options;
  return (chosen.length > 0 ? chosen : options).flatMap((option) => alternatives(option, value));
}

function childSchema(schema: z.core.$ZodType, segment: PropertyKey): z.core.$ZodType | undefined {
  const { shape, valueType, element } = definition(schema);
  return shape ? shape[String(segment)] : (element ?? valueType);
}

function literals(schema: z.core.$ZodType | undefined): string[] {
  return schema ? (definition(unwrap(schema)).values ?? []).map(String) : [];
}

function child(value: unknown, segment: PropertyKey): unknown {
  return typeof value === "object" && value !== null ? (value as Record<PropertyKey, unknown>)[segment] : undefined;
}
