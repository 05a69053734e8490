/**
 * Kustomize, with the fields `resources` and `namespace`.
 * Source: kubectl.docs.kubernetes.io/references/kustomize/kustomization.
 */
import { posix } from "node:path";
import { parse } from "yaml";
import type { KubernetesObject } from "../talos/interface.ts";
import { ManifestError, manifestsIn } from "./manifests.ts";

/**
 * Builds a folder. Returns undefined if it has no `kustomization.yaml`.
 * @param place moves an object into a namespace, if its kind has one
 * @throws ManifestError if a resource is missing, or the lab does not support a field
 */
export function kustomized(
  files: ReadonlyMap<string, string>,
  folder: string,
  place: (object: KubernetesObject, namespace: string) => KubernetesObject,
): KubernetesObject[] | undefined {
  const text = files.get(`${folder}/kustomization.yaml`);
  if (text === undefined) return undefined;
  const { apiVersion: _, kind: __, resources = [], namespace, ...others } = parse(text) ?? {};
  const [other] = Object.keys(others);
  if (other) throw new ManifestError(`${folder}/kustomization.yaml: the lab does not support ${other}`);
  const objects: KubernetesObject[] = resources.flatMap((resource: string) => {
    const path = posix.join(folder, resource).replace(/\/$/, "");
    const content = files.get(path);
    const found = content === undefined ? kustomized(files, path, place) : manifestsIn(new Map([[path, content]]));
    if (!found) throw new ManifestError(`accumulating resources from '${resource}': no such file or directory`);
    return found;
  });
  if (!namespace) return objects;
  return objects.map(({ metadata: { namespace: _own, ...metadata }, ...rest }) =>
    place({ ...rest, metadata }, namespace),
  );
}
