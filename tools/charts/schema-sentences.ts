/** Converts schema errors to sentences. */
import type { ErrorObject } from "ajv";
import { isBag } from "../../src/addons/charts/chart-files.ts";
import { pathOf } from "../../src/config/problems.ts";
import { suggestion } from "../../src/config/suggest.ts";

/** Returns sentences with paths, without duplicates, in the order of the errors. */
export function sentences(errors: readonly ErrorObject[], value: unknown): string[] {
  const alternatives = errors.filter(({ keyword }) => keyword === "anyOf" || keyword === "oneOf");
  // Errors of a single alternative are reported with those of the others.
  const apart = errors.filter((error) => !alternatives.some((all) => isPartOf(error, all)));
  const texts = apart.filter(({ keyword }) => keyword !== "if").map((error) => sentence(error, errors, value));
  return [...new Set(texts)];
}

function sentence(error: ErrorObject, all: readonly ErrorObject[], value: unknown): string {
  const { keyword, params, message } = error;
  const path = segmentsOf(error.instancePath, value);
  const place = pathOf(path) || "the whole";
  const found = JSON.stringify(error.data);
  switch (keyword) {
    case "required":
      return `${pathOf([...path, params.missingProperty])} is missing`;
    case "additionalProperties":
    case "unevaluatedProperties":
      return unknown(path, params.additionalProperty ?? params.unevaluatedProperty, error.parentSchema);
    case "type":
      return `${place} must be ${[params.type].flat().join(" or ")}, got ${found}`;
    case "enum":
      return `${place} must be one of ${params.allowedValues.join(", ")}, got ${found}`;
    case "pattern":
      return `${place} does not match ${params.pattern}: ${error.data}`;
    case "format":
      return `${place} is not a valid ${params.format}: ${error.data}`;
    case "false schema":
      return `${place} is not allowed`;
    case "anyOf":
    case "oneOf": {
      const inside = all.filter((other) => isPartOf(other, error));
      const reasons = sentences(inside, value);
      if (reasons.length > 0) return reasons.join(", or ");
      return `${place} matches ${params.passingSchemas ? "more than one" : "none"} of the alternatives`;
    }
    default:
      return `${place} ${message ?? `fails at ${keyword}`}`;
  }
}

function unknown(path: PropertyKey[], key: string, schema: unknown): string {
  const known = isBag(schema) && isBag(schema.properties) ? Object.keys(schema.properties) : [];
  const hint = suggestion(key, known);
  return `${pathOf([...path, key])} is unknown${hint ? `; ${hint}` : ""}`;
}

function isPartOf(error: ErrorObject, { schemaPath, instancePath }: ErrorObject): boolean {
  return error.schemaPath.startsWith(`${schemaPath}/`) && error.instancePath.startsWith(instancePath);
}

/** Converts `/spec/ports/0` to keys. A segment is a number if the value has a list there. */
function segmentsOf(pointer: string, value: unknown): PropertyKey[] {
  let at = value;
  return pointer
    .split("/")
    .slice(1)
    .map((word) => {
      const key = word.replaceAll("~1", "/").replaceAll("~0", "~");
      const segment = Array.isArray(at) ? Number(key) : key;
      at = (at as Record<PropertyKey, unknown>)[segment];
      return segment;
    });
}
