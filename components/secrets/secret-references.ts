/**
 * Replaces the references `${secret:<name>}` in settings with the stack's secrets, and builds the Secrets of add-ons.
 */
import * as pulumi from "@pulumi/pulumi";
import { parse } from "yaml";
import { talosYaml } from "../../src/config/go-yaml.ts";
import { keysIn, replaceIn, secretReference } from "../../src/config/secret-text.ts";
import { type ExpectedSecret, type KubernetesObject, secretPlaceholder } from "../../src/model/facts.ts";

/** Values of the stack's secret keys, by name. */
export type SecretKeys = Record<string, pulumi.Output<string>>;

/** Replaces all references in YAML texts. Texts without references stay unchanged. */
export function resolveTexts(texts: string[], secrets: SecretKeys): pulumi.Input<string>[] {
  return texts.map((text) => {
    const keys = keysIn(text);
    if (keys.length === 0) return text;
    return pulumi
      .all(keys.map((key) => secrets[key]))
      .apply((values) => talosYaml(replaceIn(parse(text), keys, values as string[])));
  });
}

/** Replaces all references in a value. Texts with references become secret outputs. */
export function resolveValues<T>(value: T, secrets: SecretKeys): pulumi.Input<T> {
  if (typeof value === "string") {
    const keys = keysIn(value);
    if (keys.length === 0) return value;
    const values = pulumi.all(keys.map((key) => secrets[key]));
    return pulumi.secret(values).apply((found) => replaceIn(value, keys, found as string[])) as pulumi.Output<T>;
  }
  if (typeof value !== "object" || value === null || keysIn(JSON.stringify(value)).length === 0) return value;
  if (Array.isArray(value)) return value.map((inner) => resolveValues(inner, secrets)) as T;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, resolveValues(inner, secrets)])) as T;
}

/** Returns the inputs of a Secret. All keys are secret, because Pulumi encrypts the map as a whole. */
export function secretInputs(secret: ExpectedSecret, secrets: SecretKeys) {
  const { configKey, name, namespace, labels, keys, manifest } = secret;
  if (manifest) return manifestInputs(manifest, namespace, secrets);
  // The value exists, because a missing one fails the run before the first resource.
  const value = secrets[configKey] as pulumi.Output<string>;
  const stringData = pulumi.secret(value).apply((plain): Record<string, string> => {
    const entries = Object.entries(keys).map(([key, text]) => [
      key,
      text.replaceAll(secretPlaceholder, () => escapedFor(text, plain)),
    ]);
    return Object.fromEntries(entries);
  });
  return { metadata: { name, namespace, labels }, stringData };
}

function manifestInputs(manifest: KubernetesObject, namespace: string, secrets: SecretKeys) {
  const resolve = (texts: unknown, insert: typeof escapedFor): pulumi.Output<Record<string, string>> | undefined => {
    if (!texts) return undefined;
    const keys = keysIn(JSON.stringify(texts));
    return pulumi.secret(keys.map((key) => secrets[key])).apply((values) => {
      const fill = (text: string): string =>
        text.replace(secretReference, (_, key) => insert(text, values[keys.indexOf(key)] ?? ""));
      return Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, fill(text)]));
    });
  };
  return {
    metadata: { ...manifest.metadata, namespace },
    type: manifest.type as string | undefined,
    immutable: manifest.immutable as boolean | undefined,
    // Remove whitespace from values under `data`, because the program `base64` breaks its output into lines.
    data: resolve(manifest.data, (_, secret) => secret.replace(/\s/g, "")),
    stringData: resolve(manifest.stringData, escapedFor),
  };
}

/** In a JSON document, a secret is inside a string, so it is escaped. */
function escapedFor(text: string, secret: string): string {
  return isJson(text) ? JSON.stringify(secret).slice(1, -1) : secret;
}

function isJson(text: string): boolean {
  try {
    return typeof JSON.parse(text) === "object";
  } catch {
    return false;
  }
}
