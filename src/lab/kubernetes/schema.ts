/**
 * Applies the schema of an object's kind like the API: fills in defaults, drops unknown fields and refuses invalid
 * values.
 * Source: kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions (defaulting, pruning,
 * validation); github.com/crossplane/crossplane, v2.3.4: internal/xcrd (every composite has `spec.crossplane`).
 */
import { createRequire } from "node:module";
import type { Ajv, ValidateFunction } from "ajv";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";

const require = createRequire(import.meta.url);

/** Loaded on first use, because only clusters with Crossplane need it. */
let ajv: Ajv | undefined;

const validators = new WeakMap<object, ValidateFunction>();

/** Returns the object as it is stored, and its problems. */
export function withSchema(
  object: KubernetesObject,
  definition: KubernetesObject,
): { object: KubernetesObject; problems: string[] } {
  const version = object.apiVersion.split("/")[1];
  const found = definition.spec.versions.find(({ name }: Yaml) => name === version);
  const schema = found?.schema?.openAPIV3Schema.properties?.spec;
  if (!schema) return { object, problems: [] };
  const { crossplane, ...spec } = structuredClone(object.spec ?? {});
  const validate = validators.get(schema) ?? validatorOf(schema);
  validators.set(schema, validate);
  validate(spec);
  const problems = (validate.errors ?? []).map(
    ({ instancePath, message }) => `spec${instancePath.replaceAll("/", ".")}: Invalid value: ${message}`,
  );
  return { object: { ...object, spec: crossplane === undefined ? spec : { ...spec, crossplane } }, problems };
}

function validatorOf(schema: object): ValidateFunction {
  ajv ??= new (require("ajv") as typeof import("ajv")).Ajv({
    allErrors: true,
    strict: false,
    useDefaults: true,
    removeAdditional: true,
  }) as Ajv;
  const withoutOthers = (_key: string, value: Yaml) => {
    const isOpen = value?.additionalProperties ?? value?.["x-kubernetes-preserve-unknown-fields"];
    return value?.type === "object" && !isOpen ? { ...value, additionalProperties: false } : value;
  };
  return ajv.compile(JSON.parse(JSON.stringify(schema), withoutOthers));
}
