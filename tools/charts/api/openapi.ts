/** Converts the OpenAPI description of a Kubernetes version to schemas that reject unknown fields. */
import { type Bag, isBag } from "../../../src/addons/charts/chart-files.ts";

/** The relevant parts of a Kubernetes version's `api/openapi-spec/swagger.json`. */
export interface OpenApi {
  definitions: Record<string, Bag>;
}

/** Reference to the metadata fields of all kinds. */
export const objectMeta = definition("io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta");

const schemaProps = definition("io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaProps");

/**
 * Types whose JSON format differs from their description, which declares them as strings or without a type. Source:
 * their UnmarshalJSON in k8s.io/apimachinery and k8s.io/apiextensions-apiserver; structural schemas have one schema for
 * all items (kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions).
 */
const jsonTypes: Record<string, Bag> = {
  "io.k8s.apimachinery.pkg.util.intstr.IntOrString": { type: ["integer", "string"] },
  "io.k8s.apimachinery.pkg.api.resource.Quantity": { type: ["number", "string"], format: "quantity" },
  "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaPropsOrArray": { $ref: schemaProps },
  "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaPropsOrBool": {
    if: { type: "boolean" },
    else: { $ref: schemaProps },
  },
};

/** Returns all definitions as one schema, which {@link definition} refers to. */
export function strictSchema({ definitions }: OpenApi): Bag {
  const strict = Object.entries(definitions).map(([name, schema]) => [name, jsonTypes[name] ?? closed(schema)]);
  return { definitions: Object.fromEntries(strict) };
}

/** Returns references to the definitions of all kinds, by `<apiVersion> <Kind>`. */
export function kindsOf({ definitions }: OpenApi): Map<string, string> {
  const kinds = new Map<string, string>();
  for (const [name, schema] of Object.entries(definitions)) {
    const property = schema["x-kubernetes-group-version-kind"];
    // Request options also have a kind, but are not objects.
    if (!Array.isArray(property) || !isBag(schema.properties) || !("metadata" in schema.properties)) continue;
    for (const { group, version, kind } of property) {
      kinds.set(`${group ? `${group}/` : ""}${version} ${kind}`, definition(name));
    }
  }
  return kinds;
}

function definition(name: string): string {
  return `kubernetes#/definitions/${name}`;
}

/** Rejects all properties that are not defined, like the API server's strict field validation. */
function closed(schema: Bag): Bag {
  const { type, format, required, $ref, properties, items, additionalProperties } = schema;
  const property = Object.entries({ type, format, required, $ref: typeof $ref === "string" ? local($ref) : undefined });
  return {
    ...Object.fromEntries(property.filter(([, value]) => value !== undefined)),
    ...(isBag(properties)
      ? {
          properties: Object.fromEntries(
            Object.entries(properties).map(([key, value]) => [key, isBag(value) ? closed(value) : value]),
          ),
          additionalProperties: false,
        }
      : {}),
    ...(isBag(items) ? { items: closed(items) } : {}),
    ...(isBag(additionalProperties) ? { additionalProperties: closed(additionalProperties) } : {}),
  };
}

function local(reference: string): string {
  return reference.replace(/^#/, "kubernetes#");
}
