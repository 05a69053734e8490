import type { Document } from "yaml";
import type { KubernetesObject } from "../../../addons/addon.ts";
import { goText, kubernetesDocument } from "../../../config/go-yaml.ts";
import { sorted } from "../../../model/downstream-names.ts";

/** Keys that come first, as usual in manifests; the others are sorted by name. */
const leading = ["apiVersion", "kind", "metadata", "name", "namespace"];

/** Converts objects to one YAML file. The output is deterministic, so that a diff only shows changes. */
export function manifestText(objects: readonly KubernetesObject[]): string {
  return objects.map((object) => yamlText(object)).join("---\n");
}

export function yamlText(value: unknown): string {
  return goText(documentOf(value));
}

/** Converts a plain value to a YAML document with sorted keys. */
export function documentOf(value: unknown): Document {
  return kubernetesDocument(sorted(value, rank));
}

function rank(key: string): number {
  const index = leading.indexOf(key);
  return index < 0 ? leading.length : index;
}
