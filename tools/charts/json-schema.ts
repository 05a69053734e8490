/** Validates JSON Schemas of charts and Kubernetes objects. It doesn't evaluate CEL rules. */
import type { ErrorObject, Options } from "ajv/dist/2019.js";
import { Ajv2019 } from "ajv/dist/2019.js";
import { type Bag, isBag } from "../../src/addons/charts/chart-files.ts";
import { formats, goPattern } from "./formats.ts";
import { sentences } from "./schema-sentences.ts";

/** A compiled schema; returns the problems of a value. */
export type Check = (value: unknown) => string[];

const options: Options = {
  allErrors: true,
  // Schemas of other projects can have additional keywords and unknown formats.
  strict: false,
  validateSchema: false,
  logger: false,
  // Adds the value and the schema to each error.
  verbose: true,
  formats,
  unicodeRegExp: false,
  code: { regExp: goPattern },
};

/** Compiles schemas, which can refer to other schemas by their ID. */
export class Schemas {
  private readonly ajv: Ajv2019;

  /** @param useDefaults sets defaults before the validation, as an API server does and Helm does not */
  constructor(known: Record<string, Bag> = {}, useDefaults = false) {
    this.ajv = new Ajv2019({ ...options, useDefaults });
    for (const [id, schema] of Object.entries(known)) this.ajv.addSchema(schema, id);
  }

  /** @throws Error if the schema is invalid */
  compile(schema: Bag): Check {
    const validate = this.ajv.compile(schema);
    return (value) => {
      const copy: unknown = structuredClone(value);
      return validate(copy) ? [] : sentences((validate.errors ?? []) as ErrorObject[], copy);
    };
  }
}

/** Returns the problems of a chart's values according to its schema, as sentences with paths. */
export function schemaProblems(values: unknown, schema: Bag): string[] {
  return new Schemas().compile(readable(schema) as Bag)(values);
}

/** Keywords that contain data instead of schemas. */
const data = new Set(["default", "enum", "const", "example", "examples"]);
/** Keywords that contain schemas by name. A name can also be a keyword. */
const named = new Set(["properties", "patternProperties", "definitions", "$defs", "dependencies", "dependentSchemas"]);

/**
 * Converts a schema of any draft to a current one. References to other documents are ignored: they are not downloaded,
 * and Helm does not need them for the chart's own part.
 */
export function readable(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(readable);
  if (!isBag(schema)) return schema;
  const { id, $id, $schema, $ref, exclusiveMinimum, exclusiveMaximum, ...rest } = schema;
  const plain = Object.entries(rest).map(([key, value]) => {
    if (!named.has(key) || !isBag(value)) return [key, data.has(key) ? value : readable(value)];
    return [key, Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, readable(inner)]))];
  });
  return {
    ...Object.fromEntries(plain),
    ...(typeof $ref === "string" && $ref.startsWith("#") ? { $ref } : {}),
    ...bound("exclusiveMinimum", exclusiveMinimum, rest.minimum),
    ...bound("exclusiveMaximum", exclusiveMaximum, rest.maximum),
  };
}

/** Older drafts and Kubernetes use a boolean for exclusive bounds. */
function bound(key: string, exclusive: unknown, inclusive: unknown): Bag {
  if (exclusive === true) return { [key]: inclusive };
  return exclusive === undefined || exclusive === false ? {} : { [key]: exclusive };
}
