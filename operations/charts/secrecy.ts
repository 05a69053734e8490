/** Removes secrets from the fields and the errors of charts. */
import { type FieldChange, hiddenValue } from "../../facts/chart-changes.ts";
import type { KubernetesObject } from "../../facts/facts.ts";
import type { Difference } from "./differences.ts";

export type Mask = (text: string) => string;

/** Minimum length of a Secret's value to be hidden. Shorter ones, such as `admin` or `5432`, also occur by chance. */
const shortest = 8;

/** Returns a function that hides these secrets, even when they are quoted, indented, in a URL or in base64. */
export function maskOf(secrets: readonly string[]): Mask {
  const forms = secrets.flatMap((secret) => {
    const quoted = JSON.stringify(secret).slice(1, -1);
    const inUrl = encodeURIComponent(secret.toWellFormed());
    return [
      ...[secret.trim(), quoted, JSON.stringify(quoted).slice(1, -1), secret.replaceAll("'", "''")],
      quoted.replace(/[<>&]/g, (sign) => `\\u00${sign.charCodeAt(0).toString(16)}`),
      ...[inUrl, inUrl.replaceAll("%20", "+"), Buffer.from(secret).toString("base64")],
      ...secret.split("\n").flatMap((line) => (line.trim().length < shortest ? [] : line.trim())),
    ];
  });
  const sorted = [...new Set(forms)].filter(Boolean).sort((a, b) => b.length - a.length);
  const long = sorted.filter((form) => form.length >= 4);
  const hasSecret = (encoded: string): boolean => {
    const decoded = Buffer.from(encoded, "base64").toString("utf8");
    return long.some((form) => decoded.includes(form));
  };
  return (text) =>
    sorted
      .reduce(
        (rest, form) => rest.replaceAll(form, "\0"),
        text.replace(/[A-Za-z0-9+/]{8,}={0,2}/g, (word) => (hasSecret(word) ? "\0" : word)),
      )
      .replace(/-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]*?(-----END [A-Z ]*-----|$)/g, "\0")
      .replace(/(?<=:\/\/[^\s:/@]*:)[^\s/@]+(?=@)/g, "\0")
      .replaceAll("\0", hiddenValue);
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

/** Paths of fields whose values are hidden. That includes checksums, from which a weak password could be guessed. */
const secretPath = /(passw(or)?d|token|secret|(api|access|secret|private)[-_]?key)("?\])?(\.value)?$|checksum/i;

/** @param isDerived whether the chart computes the field from a secret */
export function shownField(kind: string, difference: Difference, mask: Mask, isDerived: boolean): FieldChange {
  const { path } = difference;
  const values = [difference.before, difference.after];
  const texts = values.map((value) => (typeof value === "string" ? value : JSON.stringify(value)));
  // Hide both values if either has a secret. The other may be an earlier secret, which `mask` does not recognize.
  const isHidden =
    isDerived ||
    (kind === "Secret" && !/^(type|immutable|metadata\.labels)/.test(path)) ||
    (secretPath.test(path) && values.some((value) => typeof value === "string")) ||
    texts.some((text) => text !== undefined && mask(text) !== text);
  const [before, after] = texts.map((text) => (isHidden && text !== undefined ? hiddenValue : text));
  return { path: mask(path), ...(before !== undefined && { before }), ...(after !== undefined && { after }) };
}
