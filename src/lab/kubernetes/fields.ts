/** Reads parts of Kubernetes objects. */
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import type { ObjectReference } from "./state.ts";

export function conditionsOf({ status }: KubernetesObject): Yaml[] {
  return status?.conditions ?? [];
}

export function condition(type: string, holds: boolean, details: Yaml = {}): Yaml {
  return { type, status: holds ? "True" : "False", ...details };
}

export function isReady(object: KubernetesObject): boolean {
  return conditionsOf(object).some(({ type, status }) => type === "Ready" && status === "True");
}

export function referenceTo({ apiVersion, kind, metadata }: KubernetesObject): ObjectReference {
  const { name, namespace } = metadata;
  return { apiVersion, kind, name, ...(namespace === undefined ? {} : { namespace }) };
}

/** Returns `Kind/namespace/name`. */
export function pathOf({ kind, metadata }: KubernetesObject): string {
  return [kind, metadata.namespace, metadata.name].filter((part) => part !== undefined).join("/");
}
