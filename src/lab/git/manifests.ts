import { parseAllDocuments } from "yaml";
import { isRecord } from "../protocol/properties.ts";
import type { KubernetesObject } from "../talos/interface.ts";

/** A file without valid manifests; the message contains its path. */
export class ManifestError extends Error {}

/** Parsed objects by text, so that each text is parsed only once. */
const read = new Map<string, readonly KubernetesObject[]>();

/**
 * Returns the objects in manifest files, in the order of the files; other files are ignored.
 * @throws ManifestError if a file is invalid
 */
export function manifestsIn(files: ReadonlyMap<string, string>): KubernetesObject[] {
  return [...files]
    .filter(([path]) => /\.(yaml|yml|json)$/.test(path))
    .flatMap(([path, text]) => objectsIn(path, text));
}

function objectsIn(path: string, text: string): readonly KubernetesObject[] {
  const before = read.get(text);
  if (before) return before;
  const objects: KubernetesObject[] = [];
  for (const document of parseAllDocuments(text)) {
    const [error] = document.errors;
    if (error) throw new ManifestError(`${path}: ${error.message.split("\n")[0]}`);
    const value: unknown = document.toJSON();
    if (value === null || value === undefined) continue;
    const named = isRecord(value) && isRecord(value.metadata) && typeof value.metadata.name === "string";
    if (!named || typeof value.apiVersion !== "string" || typeof value.kind !== "string") {
      throw new ManifestError(`${path}: Object 'Kind' is missing`);
    }
    objects.push(value as KubernetesObject);
  }
  read.set(text, objects);
  return objects;
}
