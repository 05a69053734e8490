/** Moves secrets out of the settings of a running node, because a stack file must not contain them. Pure functions. */
import { isObject } from "../../config/is-object.ts";
import { canContainSecret, isPlainSecret, referenceTo } from "../../config/secret-text.ts";
import type { Setting } from "./other-settings.ts";

/** Places of Talos' configuration that hold credentials under other names. A document's path begins with its kind. */
const secretPlaces =
  /\.(auth|clientIdentity\.key|extraManifestHeaders\..*)$|^ExtensionServiceConfig\.(environment|configFiles\.content)$|^SideroLinkConfig\.apiUrl$/;

/** Settings with free text, in which a secret can have any form. */
const freeText =
  /(^|\.)(contents?|value|args|extraKernelArgs|command|environment|extraArgs\..*|env\..*|variables\..*)$/;
const suspicious = /passw|passphrase|secret|token|credential|private|(api|auth|access|license)[-_]?key/i;

/** Size from which only the objects with secrets leave a manifest, in characters. */
const largestSecret = 4096;

const secretVariable = new RegExp(`name: *\\S*(${suspicious.source})\\S*\\s+value: `, "i");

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
    const text = typeof value === "number" && /passw|passphrase/i.test(key) ? String(value) : value;
    if (typeof text !== "string" || !isSecret(path, text, sibling)) return value;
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
    isPlainSecret("", part) || /["']?kind["']?: *["']?Secret\b(?![\w-])/.test(part) || secretVariable.test(part);
  const others = parts.filter((part) => !hasSecret(part)).join("");
  if (!/\bkind\b/.test(others) || isPlainSecret("", others)) return undefined;
  return parts.map((part) => (hasSecret(part) ? reference(part) : part)).join("");
}

/** @param sibling name of the entry that has the text */
export function isSecret(path: string[], text: string, sibling = ""): boolean {
  const [key = "", place] = [path.at(-1), path.join(".")];
  if (text === "" || key === "$patch") return false;
  if (secretPlaces.test(place) || isPlainSecret(key, text)) return true;
  if (place.startsWith("machine.node") || /^DHCPv[46]Config\./.test(place)) return false;
  if (/^(password|passphrase|privateKey|presharedKey)$/.test(key)) return true;
  if (canContainSecret(key) && !key.endsWith("client-id") && !/^(\/|true$|false$)/.test(text)) return true;
  return (
    freeText.test(place) && suspicious.test(key === "value" ? `${sibling} ${text}` : text) && !/^\/\S+$/.test(text)
  );
}
