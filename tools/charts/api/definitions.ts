/** Converts custom resource definitions to schemas that reject unknown fields. */
import { type Bag, isBag } from "../../../src/addons/charts/chart-files.ts";
import { readable } from "../json-schema.ts";
import { objectMeta } from "./openapi.ts";

/** One version of a custom kind. */
export interface Definition {
  /** `<apiVersion> <Kind>`. */
  kind: string;
  schema: Bag;
  /** Whether the status is a subresource, which is ignored in manifests. */
  statusApart: boolean;
}

/** Kinds of definitions. Crossplane creates a custom resource definition from its own kind, with additional fields. */
const defining = [
  "apiextensions.k8s.io/v1 CustomResourceDefinition",
  "apiextensions.crossplane.io/v2 CompositeResourceDefinition",
];

/** Returns the served versions of a definition; empty for other objects. */
export function definitionsOf({ apiVersion, kind, spec }: Bag): Definition[] {
  if (!defining.includes(`${apiVersion} ${kind}`) || !isBag(spec)) return [];
  const versions = Array.isArray(spec.versions) ? spec.versions.filter(isBag) : [];
  const name = isBag(spec.names) ? spec.names.kind : undefined;
  return versions
    .filter(({ served }) => served === true)
    .map((version) => {
      const own = isBag(version.schema) && isBag(version.schema.openAPIV3Schema) ? version.schema.openAPIV3Schema : {};
      return {
        kind: `${spec.group}/${version.name} ${name}`,
        schema: objectSchema(readable(own) as Bag),
        statusApart:
          kind === "CompositeResourceDefinition" ||
          (isBag(version.subresources) && version.subresources.status !== undefined),
      };
    });
}

/** The API server defines the fields that all objects have; a definition can restrict them. */
function objectSchema(own: Bag): Bag {
  const { metadata, ...properties } = isBag(own.properties) ? own.properties : {};
  return {
    ...closed({ ...own, type: "object", properties }),
    properties: {
      ...closedAll(properties),
      apiVersion: { type: "string" },
      kind: { type: "string" },
      metadata: { allOf: [{ $ref: objectMeta }, ...(isBag(metadata) ? [metadata] : [])] },
    },
  };
}

/**
 * Rejects fields without a schema: the API server prunes them, and strict validation reports them. Only structural
 * schemas are closed, because `allOf`, `anyOf`, `oneOf` and `not` repeat properties to restrict their values. Source:
 * kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions, structural schemas, field
 * pruning and defaulting.
 */
function closed(schema: Bag): Bag {
  const { type, properties, items, additionalProperties, anyOf, ...rest } = schema;
  const inside = { ...closedAll(isBag(properties) ? properties : {}), ...embedded(schema) };
  const open = schema["x-kubernetes-preserve-unknown-fields"] === true || additionalProperties !== undefined;
  const types = typesOf(schema);
  const both = schema["x-kubernetes-int-or-string"] === true;
  return {
    ...rest,
    // Next to `x-kubernetes-int-or-string`, `anyOf` can only repeat the same types.
    ...(anyOf === undefined || both ? {} : { anyOf }),
    ...(types.length > 0 ? { type: types } : {}),
    ...(Object.keys(inside).length > 0 ? { properties: inside } : {}),
    ...(isBag(items) ? { items: closed(items) } : {}),
    ...(type === "object" && !open ? { additionalProperties: false } : {}),
    ...(isBag(additionalProperties) ? { additionalProperties: closed(additionalProperties) } : {}),
  };
}

function closedAll(properties: Bag): Bag {
  return Object.fromEntries(
    Object.entries(properties).map(([key, value]) => [key, isBag(value) ? closed(value) : value]),
  );
}

function typesOf(schema: Bag): string[] {
  const types = schema["x-kubernetes-int-or-string"] === true ? ["integer", "string"] : [schema.type].flat();
  const known = types.filter((type) => typeof type === "string");
  // Null is replaced with the default, if there is one.
  const nullable = schema.nullable === true || schema.default !== undefined;
  return known.length > 0 && nullable ? [...known, "null"] : known;
}

/** Adds the common fields of all objects to the schema of an embedded object. */
function embedded(schema: Bag): Bag {
  if (schema["x-kubernetes-embedded-resource"] !== true) return {};
  return { apiVersion: { type: "string" }, kind: { type: "string" }, metadata: { $ref: objectMeta } };
}
