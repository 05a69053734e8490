/** Files with several Kubernetes objects, as Helm and kubectl read them. */
import { parseAllDocuments } from "yaml";
import type { KubernetesObject } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";
import { noMatch } from "./errors.ts";

export function documentsIn(text: string): KubernetesObject[] {
  return parseAllDocuments(text, { uniqueKeys: false, merge: true }).flatMap((document) => {
    const object = document.toJS();
    if (!object?.kind) return [];
    return object.kind === "List" ? (object.items ?? []) : [object];
  });
}

/**
 * Gives an object the default namespace, or removes the namespace if its kind has none.
 * @throws ApiError if the cluster does not have the kind
 */
export function placed(api: ClusterApi, object: KubernetesObject, defaultNamespace: string): KubernetesObject {
  const kind = api.kinds.find(object.apiVersion, object.kind);
  if (!kind) throw noMatch(object.kind, object.apiVersion);
  const { namespace, ...metadata } = object.metadata;
  return {
    ...object,
    metadata: kind.namespaced ? { ...metadata, namespace: namespace || defaultNamespace } : metadata,
  };
}
