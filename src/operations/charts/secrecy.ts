/** Removes secrets from the fields and the errors of charts. */
import { redactor } from "../../config/redaction.ts";
import { canContainSecret, describesSecret, endsWithSecretName } from "../../config/secret-names.ts";
import { type FieldChange, hiddenValue } from "../../model/chart-changes.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import type { Difference } from "./differences.ts";

export type Mask = (text: string) => string;

/** Minimum length of a Secret's value to be hidden. Shorter ones, such as `admin` or `5432`, also occur by chance. */
const shortest = 8;

/** Returns the common filter for secrets. It keeps flags such as `--token-file`, which a reviewer needs to see. */
export function maskOf(secrets: readonly string[]): Mask {
  return redactor(secrets, { shortestLine: shortest, isPlain: describesSecret });
}

/**
 * Hides the words of an error that depend on a secret. Templates can transform a secret, and parsers quote parts of it.
 * @param other the error that the same chart has with other secrets
 */
export function withoutDerived(error: string, other: string): string {
  const common = new Set(other.match(/\S+/g));
  return error.replace(/\S+/g, (word) => (common.has(word) ? word : hiddenValue));
}

/** Returns the texts in the Secrets among these objects, except for the names of the objects. */
export function secretsIn(objects: readonly KubernetesObject[]): string[] {
  const names = new Set(objects.map(({ metadata }) => metadata.name));
  return objects
    .flatMap(({ kind, data }) => (kind === "Secret" ? Object.values(data ?? {}) : []))
    .map((encoded) => Buffer.from(String(encoded), "base64").toString("utf8"))
    .filter((text) => text.length >= shortest && !names.has(text));
}

/** Matches the last name in `data.name`, `data["example.net/name"]` and `env[name].value`. */
const lastName = /([\w.-]+)"?\](?:\.value)?$|([\w-]+)(?:\.value)?$/;

/** A line of a configuration file in YAML, TOML or INI. */
const settings = /^[ \t-]*(\w[\w.-]*)[ \t]*[:=][ \t]+["']?([^\s"']+)/gm;

/** Returns whether the name of a field, or of a setting in its text, indicates a secret. */
function hasNamedSecret(path: string, text: string): boolean {
  // Checksums are hidden too, because a weak password could be guessed from its checksum.
  if (/checksum/i.test(path)) return true;
  const [, inBrackets, name = inBrackets ?? ""] = lastName.exec(path) ?? [];
  if (canContainSecret(name) && !describesSecret(name, text)) return true;
  const lines = [...text.matchAll(settings)];
  return lines.some(([, key = "", value = ""]) => endsWithSecretName(key) && !describesSecret(key, value));
}

/**
 * Returns a changed field for display, with its secrets hidden.
 * @param isDerived whether the chart computes the field from a secret
 */
export function shownField(kind: string, difference: Difference, mask: Mask, isDerived: boolean): FieldChange {
  const { path } = difference;
  const values = [difference.before, difference.after];
  const texts = values.map((value) => (typeof value === "string" ? value : JSON.stringify(value)));
  // Hide both values if either has a secret. The other may be an earlier secret, which `mask` does not recognize.
  const isHidden =
    isDerived ||
    (kind === "Secret" && !/^(type|immutable|metadata\.labels)/.test(path)) ||
    values.some((value) => typeof value === "string" && hasNamedSecret(path, value)) ||
    texts.some((text) => text !== undefined && mask(text) !== text);
  const [before, after] = texts.map((text) => (isHidden && text !== undefined ? hiddenValue : text));
  return { path: mask(path), ...(before !== undefined && { before }), ...(after !== undefined && { after }) };
}
