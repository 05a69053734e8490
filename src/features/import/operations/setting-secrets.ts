/** Moves secrets out of the settings of a running node, because a stack file must not contain them. Pure functions. */
import { isObject } from "../../../config/is-object.ts";
import { endsWithSecretName, mentionsSecret } from "../../../config/secret-names.ts";
import { isPlainSecret, referenceTo } from "../../../config/secret-text.ts";
import { isSecretSetting, urlWithCredentials } from "../../../operations/configuration/secret-settings.ts";
import type { Setting } from "./other-settings.ts";

/** Size from which only the objects with secrets leave a manifest, in characters. */
const largestSecret = 4096;

const podVariable = /name: *(\S+)\s+value: /g;
const literalAssignment = /(?<![\w.-])([\w.-]+)["']?[:=][ \t]*["']?(?!true\b|false\b)[^\s"'{[$]/g;

/**
 * Returns the settings with references instead of secrets.
 * @param secrets receives the values by the names of their keys; equal values share a key
 */
export function withoutSecrets(settings: readonly Setting[], secrets: Map<string, string>): Setting[] {
  const reference = (key: string, value: string) => {
    const stem = `imported-${key.replace(/[^A-Za-z0-9]+/g, "-").replace(/^-|-$/g, "")}`;
    const [known] = [...secrets].find(([, each]) => each === value) ?? [];
    const name = known ?? `${stem}-${secrets.size + 1}`;
    secrets.set(name, value);
    return referenceTo(name);
  };
  const replace = (value: unknown, path: string[], sibling = ""): unknown => {
    if (Array.isArray(value)) return value.map((entry) => replace(entry, path));
    if (isObject(value)) {
      // An environment variable of a pod has its name beside its value.
      const name = typeof value.name === "string" ? value.name : "";
      return Object.fromEntries(
        Object.entries(value).map(([key, inner]) => [key, replace(inner, [...path, key], name)]),
      );
    }
    const key = path.at(-1) ?? "";
    // Talos accepts a password of digits without quotes.
    const text = typeof value === "number" && endsWithSecretName(key) ? String(value) : value;
    if (typeof text !== "string" || !isSecretSetting(path, text, sibling)) return value;
    const isLargeManifest = path.join(".") === "cluster.inlineManifests.contents" && text.length > largestSecret;
    return (isLargeManifest && withoutSecretObjects(text, (part) => reference(key, part))) || reference(key, text);
  };
  return settings.map(({ path, value, ...rest }) => ({
    ...rest,
    path,
    value: replace(value, path.length > 0 ? path : [String((value as { kind?: string }).kind)]),
  }));
}

/** Returns a manifest with a reference for each object that has a secret; undefined if no other object remains. */
function withoutSecretObjects(manifest: string, reference: (text: string) => string): string | undefined {
  const parts = manifest.split(/(\n---[ \t]*\n)/);
  const hasSecret = (part: string) =>
    isPlainSecret("", part) ||
    /["']?kind["']?: *["']?Secret\b(?![\w-])/.test(part) ||
    // Definitions are large, and their descriptions have links and examples.
    (!/^kind: CustomResourceDefinition$/m.test(part) && assignsSecret(part)) ||
    [...part.matchAll(podVariable)].some(([, name]) => mentionsSecret(`${name}=`));
  const others = parts.filter((part) => !hasSecret(part)).join("");
  if (!/\bkind\b/.test(others) || isPlainSecret("", others)) return undefined;
  return parts.map((part) => (hasSecret(part) ? reference(part) : part)).join("");
}

function assignsSecret(text: string): boolean {
  const assigned = [...text.matchAll(literalAssignment)];
  return urlWithCredentials.test(text) || assigned.some(([, name = ""]) => endsWithSecretName(name));
}
