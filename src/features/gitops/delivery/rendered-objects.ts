/** Reads the objects in the files that `render` has written. */
import { parseAllDocuments } from "yaml";
import type { KubernetesObject } from "../../../addons/addon.ts";
import { isPruneDisabled } from "../../../operations/observed/gitops-objects.ts";

/** Objects by the text of their file, because most files do not change, and several checks read each one. */
const parsed = new Map<string, readonly KubernetesObject[]>();

export function objectsIn(text: string): readonly KubernetesObject[] {
  const known = parsed.get(text);
  if (known) return known;
  const objects = parseAllDocuments(text)
    .map((document) => document.toJSON() as Partial<KubernetesObject> | null)
    .filter((object): object is KubernetesObject => object?.metadata?.name !== undefined);
  parsed.set(text, objects);
  return objects;
}

/** Returns whether an object is only kept in Git so that no engine prunes it while Pulumi takes it back. */
export function isHandedBack(object: KubernetesObject): boolean {
  return isPruneDisabled("argocd", object) && isPruneDisabled("flux", object);
}
