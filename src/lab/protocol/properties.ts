import { isDeepStrictEqual } from "node:util";
import { isObject as isRecord } from "../../config/is-object.ts";

/** Key that marks special values in Pulumi's wire format; see sdk/nodejs/runtime/rpc.ts of pulumi/pulumi. */
export const signatureKey = "4dabf18193072939515e22adb298388d";
const secretSignature = "1b47061264138c4ac30d75fd1eb44270";
const resourceSignature = "5cf8f73096256a8f31e491e813e4eb8e";
const outputSignature = "d0e6a833031e9bbcd3f4e8bde6ca49a4";

/** Placeholder for values that are unknown until the resource exists. */
export const unknown = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

/** A property map with plain values, and {@link unknown} for values that are not known yet. */
// biome-ignore lint/suspicious/noExplicitAny: the schemas of the providers check the values
export type Properties = Record<string, any>;

/** Returns the sorted top-level names with different values, without internal ones, which begin with `__`. */
export function changedKeys(olds: Properties, news: Properties): string[] {
  const names = new Set([...Object.keys(olds), ...Object.keys(news)]);
  return [...names].filter((name) => !name.startsWith("__") && !isDeepStrictEqual(olds[name], news[name])).sort();
}

export function isUnknown(value: unknown): boolean {
  return value === unknown;
}

export function containsUnknown(value: unknown): boolean {
  if (value === unknown) return true;
  if (Array.isArray(value)) return value.some(containsUnknown);
  if (isRecord(value)) return Object.values(value).some(containsUnknown);
  return false;
}

export { isRecord };

/** Returns the objects in a list; empty if the value is not a list. */
export function recordsIn(value: unknown): Record<string, unknown>[] {
  return Array.isArray(value) ? value.filter(isRecord) : [];
}

/** Removes the markers for secrets and outputs from a property map, and returns which keys contained secrets. */
export function unwrap(bag: Record<string, unknown>) {
  const secretKeys = new Set<string>();
  const properties: Properties = {};
  for (const [key, value] of Object.entries(bag)) {
    const seen = { secret: false };
    properties[key] = plain(value, seen);
    if (seen.secret) secretKeys.add(key);
  }
  return { properties, secretKeys };
}

function plain(value: unknown, seen: { secret: boolean }): unknown {
  if (Array.isArray(value)) return value.map((item) => plain(item, seen));
  if (!isRecord(value)) return value;
  const signature = value[signatureKey];
  if (signature === secretSignature) {
    seen.secret = true;
    return plain(value.value, seen);
  }
  if (signature === outputSignature) {
    if (value.secret === true) seen.secret = true;
    return value.value === undefined ? unknown : plain(value.value, seen);
  }
  const result: Record<string, unknown> = {};
  for (const [key, item] of Object.entries(value)) result[key] = plain(item, seen);
  return result;
}

/** Marks top-level properties as secret. The secrets inside them keep their own marks. */
export function wrapSecrets(properties: Properties, secretKeys: Iterable<string>): Properties {
  const result: Properties = { ...properties };
  for (const key of secretKeys) {
    if (result[key]?.[signatureKey] !== secretSignature) result[key] = secretValue(result[key]);
  }
  return result;
}

/**
 * Marks the values that are secret at the same path of `marked`. A list with a secret is marked as a whole.
 * Source: `annotateSecrets` in pulumi-kubernetes v4.32.0, provider/pkg/provider/provider.go. The engine does the same for
 * bridged providers, such as that of Talos: pulumi v3.279.0, pkg/resource/plugin/provider_plugin.go.
 */
export function withSecretsOf(properties: Properties, marked: Properties): Properties {
  const isMap = (value: unknown): boolean => isRecord(value) && !(signatureKey in value);
  let result: Properties = { ...properties };
  for (const key of unwrap(marked).secretKeys) {
    if (isMap(result[key]) && isMap(marked[key])) result[key] = withSecretsOf(result[key], marked[key]);
    else result = wrapSecrets(result, [key]);
  }
  return result;
}

/** Returns a reference to a custom resource. The program's SDK turns it into an instance of the resource's class. */
export function referenceTo(urn: string, id: string): unknown {
  return { [signatureKey]: resourceSignature, urn, id };
}

/** Marks a value at any level as secret. */
export function secretValue(value: unknown): unknown {
  return value === undefined ? undefined : { [signatureKey]: secretSignature, value };
}

/**
 * Removes the bridge's metadata and missing values from inputs, for use in outputs.
 * @param isKept selects other values that are kept. @default all
 */
export function withoutNotes<T>(value: T, isKept: (item: unknown) => boolean = () => true): T {
  if (Array.isArray(value)) return value.map((item) => withoutNotes(item, isKept)) as T;
  if (!isRecord(value)) return value;
  const kept: Properties = {};
  for (const key of Object.keys(value)) {
    const item = value[key] ?? undefined;
    if (item !== undefined && !key.startsWith("__") && isKept(item)) kept[key] = withoutNotes(item, isKept);
  }
  return kept as T;
}
