/** Parses and normalizes the Kubernetes objects in a manifest that Helm has rendered. */

import { parse } from "yaml";
import { isBuiltInGroup } from "../../model/api-groups.ts";
import type { ChartObject } from "../../model/chart-changes.ts";
import { groupOf, type KubernetesObject } from "../../model/facts.ts";

/** Kubernetes reads YAML 1.1, in which `0644` is octal and `on` is true, but keeps dates and times as text. */
const dialect: Parameters<typeof parse>[2] = {
  version: "1.1",
  uniqueKeys: false,
  logLevel: "error",
  // Otherwise, an error quotes its line, which can contain a secret.
  prettyErrors: false,
  customTags: (tags) => [
    { tag: "tag:yaml.org,2002:str", default: true, test: /^([-+]?\.?([eE][-+]?\d+)?)(?<=.)$/, resolve: String },
    { tag: "tag:yaml.org,2002:int", default: true, test: /^0o[0-7]+$/, resolve: Number },
    ...tags.filter((each) => typeof each === "string" || !(each.format === "TIME" || each.tag.endsWith("timestamp"))),
  ],
};

/** Parsed documents by their text. The manifests of one release have most of them in common. */
export type ParsedDocuments = Map<string, KubernetesObject[]>;

export function objectsIn(manifest: string, parsed: ParsedDocuments = new Map()): KubernetesObject[] {
  return manifest.split(/^---(?=\s|$)/m).flatMap((text) => {
    const objects = parsed.get(text) ?? itemsOf(parse(text, dialect));
    parsed.set(text, objects);
    return objects;
  });
}

/** Returns the objects of a list, or the object itself. */
export function itemsOf(document: unknown): KubernetesObject[] {
  const { kind, metadata, items } = (document ?? {}) as Partial<KubernetesObject>;
  if (kind?.endsWith("List") && Array.isArray(items)) return items.flatMap(itemsOf);
  return kind && metadata?.name ? [document as KubernetesObject] : [];
}

/** Identifies an object in all versions of its API. */
export function idOf({ apiVersion = "", kind, metadata }: KubernetesObject, namespace = metadata.namespace): string {
  return `${groupOf(apiVersion)} ${kind} ${namespace ?? ""} ${metadata.name}`;
}

export function nameOf({ apiVersion, kind, metadata: { name, namespace } }: KubernetesObject): ChartObject {
  return { apiVersion, kind, ...(namespace && { namespace }), name };
}

/** Returns `Deployment shop/web`. */
export function titleOf({ kind, metadata: { name, namespace } }: KubernetesObject): string {
  return `${kind} ${namespace ? `${namespace}/` : ""}${name}`;
}

export function isDefinition({ kind }: KubernetesObject): boolean {
  return kind === "CustomResourceDefinition";
}

export function isBuiltIn({ apiVersion = "" }: KubernetesObject): boolean {
  return isBuiltInGroup(groupOf(apiVersion));
}

/** Omits the copy of the object that `kubectl apply` stores. `kubectl replace` would rewrite it, and Helm does not. */
export function ownAnnotations({ metadata }: KubernetesObject): Record<string, string> {
  const { "kubectl.kubernetes.io/last-applied-configuration": _, ...annotations } = metadata.annotations ?? {};
  return annotations;
}

/** Returns the events at which Helm creates an object; none for the objects of the release itself. */
export function hookEvents({ metadata }: KubernetesObject): string[] {
  return String(metadata.annotations?.["helm.sh/hook"] ?? "").match(/[\w-]+/g) ?? [];
}

const clusterWide =
  /^(Namespace|PersistentVolume|CustomResourceDefinition|ClusterRole(Binding)?|APIService|CSIDriver|(Storage|Priority|Ingress|Runtime)Class|(Mutating|Validating)(WebhookConfiguration|AdmissionPolicy(Binding)?))$/;

/** Returns an object as Kubernetes stores it, without the fields that Helm and Kubernetes set themselves. */
export function normalized({ status: _, ...object }: KubernetesObject, releaseNamespace: string): KubernetesObject {
  const { name, namespace, annotations } = object.metadata;
  const { "app.kubernetes.io/managed-by": __, ...labels } = object.metadata.labels ?? {};
  const place = isBuiltIn(object) && clusterWide.test(object.kind) ? undefined : namespace || releaseNamespace;
  const metadata = { name, ...(place && { namespace: place }), labels, annotations: annotations ?? {} };
  if (object.kind !== "Secret" || !isBuiltIn(object)) return { ...object, metadata };
  const { stringData, data, ...secret } = object;
  const encoded = Object.entries(stringData ?? {}).map(([key, text]) => [
    key,
    Buffer.from(String(text ?? "")).toString("base64"),
  ]);
  return { ...secret, metadata, data: { ...(data ?? {}), ...Object.fromEntries(encoded) } };
}
