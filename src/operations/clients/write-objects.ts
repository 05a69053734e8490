/**
 * Writes Kubernetes objects. kubectl reads them from files, because every user of the machine can see a command's
 * arguments.
 */

import type { KubernetesObject } from "../../model/facts.ts";
import { explained } from "../../model/message.ts";
import { withPrivateFile } from "../../util/private-folder.ts";
import { failedWith } from "./errors.ts";
import { fieldManager, type Kubectl, readObject } from "./kubectl.ts";

/** Returns the arguments of kubectl that identify an object. */
export function placeOf({ apiVersion, kind, metadata: { name, namespace } }: KubernetesObject): string[] {
  const type = [kind.toLowerCase(), ...apiVersion.split("/").slice(0, -1)].join(".");
  return [type, name, ...(namespace ? ["--namespace", namespace] : [])];
}

/** Runs a verb such as `create` or `apply` on an object, and returns the output. */
export function sendObject(kubectl: Kubectl, verb: string, object: object, ...flags: string[]): Promise<string> {
  return withPrivateFile("object.json", JSON.stringify(object), (file) => kubectl(verb, "--filename", file, ...flags));
}

/** Creates an object. Returns false if it exists, and leaves it alone. */
export async function createMissing(kubectl: Kubectl, object: KubernetesObject): Promise<boolean> {
  if (await readObject(kubectl, ...placeOf(object))) return false;
  try {
    await sendObject(kubectl, "create", object, fieldManager);
    return true;
  } catch (error) {
    if (failedWith(error, "existing-object")) return false;
    throw error;
  }
}

/** Applies a JSON merge patch. */
export async function mergeInto(
  kubectl: Kubectl,
  place: readonly string[],
  patch: object,
  ...flags: string[]
): Promise<void> {
  await withPrivateFile("patch.json", JSON.stringify(patch), (file) =>
    kubectl("patch", ...place, "--type", "merge", "--patch-file", file, fieldManager, ...flags),
  );
}

/**
 * Changes an object with a JSON merge patch. Its type is a full resource type: `applications.argoproj.io`.
 * @returns false if the object or its kind does not exist
 */
export async function patchObject(
  kubectl: Kubectl,
  { type, name, namespace }: { type: string; name: string; namespace?: string },
  patch: Record<string, unknown>,
): Promise<boolean> {
  const [label, where] = namespace === undefined ? [name, []] : [`${namespace}/${name}`, ["--namespace", namespace]];
  try {
    await explained(`cannot change ${type} ${label}`, mergeInto(kubectl, [type, name, ...where], patch));
    return true;
  } catch (error) {
    if (failedWith(error, "missing-object", "missing-type")) return false;
    throw error;
  }
}

/** Creates an object, or merges it into the existing one. */
export async function putObject(kubectl: Kubectl, object: KubernetesObject): Promise<void> {
  if (!(await createMissing(kubectl, object))) await mergeInto(kubectl, placeOf(object), object);
}

/** Returns an object; undefined if it or its type does not exist. */
export async function findObject<T = KubernetesObject>(kubectl: Kubectl, ...place: string[]): Promise<T | undefined> {
  try {
    return await readObject<T>(kubectl, ...place);
  } catch (error) {
    if (failedWith(error, "missing-type")) return undefined;
    throw error;
  }
}
