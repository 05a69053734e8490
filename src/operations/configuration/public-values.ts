/**
 * Decides which values of a machine configuration a preview can print. A node can run secrets that the stack no longer
 * has, so no list of secrets is complete. A value is therefore only public if a patch of the same node has it in plain
 * text, at the same place. The Pulumi state stores the digests of these public values for each node (its record), so a
 * missing or outdated record can only hide values.
 */
import { createHash } from "node:crypto";
import { isObject } from "../../config/is-object.ts";
import { secretReference } from "../../config/secret-text.ts";
import type { Plain } from "../../talos/config/patches/stack-patches.ts";
import { isSecretSetting } from "./secret-settings.ts";

/** A setting of a document, without the positions in lists. */
export interface Place {
  document: Plain;
  keys: readonly string[];
}

/** Digests of a node's printable values, for its running configuration and for its next one. */
export interface PublicValues {
  before: string;
  after: string;
}

/** Returns the digests of all public values. @param documents in which references to secret keys are not replaced */
export function publicRecord(documents: readonly Plain[]): string {
  const digests = (value: unknown, place: Place, sibling = ""): string[] => {
    if (Array.isArray(value)) return value.flatMap((entry) => digests(entry, place));
    if (!isObject(value)) return looksSecret(place, String(value), sibling) ? [] : [digestOf(place, value)];
    return Object.entries(value).flatMap(([key, inner]) => digests(inner, below(place, key), String(value.name)));
  };
  return [...new Set(documents.flatMap((document) => digests(document, { document, keys: [] })))].join(" ");
}

export function isPublic(record: string, place: Place, value: unknown): boolean {
  return typeof value === "boolean" || record.includes(digestOf(place, value));
}

export function below({ document, keys }: Place, key: string): Place {
  return { document, keys: [...keys, key] };
}

function digestOf({ document: { kind, name }, keys }: Place, value: unknown): string {
  const text = JSON.stringify([kind, name, keys, String(value)]);
  return createHash("sha256").update(text).digest("base64url").slice(0, 10);
}

/**
 * Returns whether a value refers to a secret or looks like one, because a patch can also have a secret in plain text.
 */
function looksSecret({ document: { kind }, keys }: Place, text: string, sibling: string): boolean {
  const path = kind === undefined ? [...keys] : [String(kind), ...keys];
  return text.search(secretReference) >= 0 || isSecretSetting(path, text, sibling);
}
