/**
 * Writes the objects of backups and restores. kubectl reads them from files, because every user of the machine can see
 * a command's arguments.
 */

import type { KubernetesObject } from "../../model/facts.ts";
import { withPrivateFolder } from "../../util/private-folder.ts";
import { failedWith } from "./errors.ts";
import { fieldManager, type Kubectl, readObject } from "./kubectl.ts";

/** Returns the arguments of kubectl that identify an object. */
export function placeOf({ apiVersion, kind, metadata: { name, namespace } }: KubernetesObject): string[] {
  const type = [kind.toLowerCase(), ...apiVersion.split("/").slice(0, -1)].join(".");
  return [type, name, ...(namespace ? ["--namespace", namespace] : [])];
}

/** Creates an object. Returns false if it exists, and leaves it alone. */
export async function createMissing(kubectl: Kubectl, object: KubernetesObject): Promise<boolean> {
  if (await readObject(kubectl, ...placeOf(object))) return false;
  try {
    await withPrivateFolder(async ({ write }) =>
      kubectl("create", "--filename", await write("object.json", JSON.stringify(object)), fieldManager),
    );
    return true;
  } catch (error) {
    if (failedWith(error, "existing-object")) return false;
    throw error;
  }
}

/** Applies a JSON merge patch. */
export async function mergeInto(kubectl: Kubectl, place: readonly string[], patch: object): Promise<void> {
  await withPrivateFolder(async ({ write }) => {
    const file = await write("patch.json", JSON.stringify(patch));
    await kubectl("patch", ...place, "--type", "merge", "--patch-file", file, fieldManager);
  });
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
