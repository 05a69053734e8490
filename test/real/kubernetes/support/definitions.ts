import type { Bag } from "../../../../src/addons/charts/chart-files.ts";
import { pluralOf } from "../../../../src/lab/kubernetes/kinds.ts";

/** The API server requires this for Kubernetes' own groups. */
const annotations = { "api-approved.kubernetes.io": "unapproved, a stand-in" };

/** Returns a CRD that accepts all fields, unless it gets those of `spec`. */
export function definitionOf(
  apiVersion: string,
  kind: string,
  scope: "Cluster" | "Namespaced",
  fields?: string[],
): Bag {
  const [group, name] = apiVersion.split("/");
  const plural = pluralOf(kind);
  const properties = Object.fromEntries((fields ?? []).map((field) => [field, { type: "string" }]));
  const content = fields
    ? { properties: { spec: { type: "object", properties } } }
    : { "x-kubernetes-preserve-unknown-fields": true };
  const schema = { openAPIV3Schema: { type: "object", ...content } };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}`, ...(group?.endsWith(".k8s.io") && { annotations }) },
    spec: { group, scope, names: { kind, plural }, versions: [{ name, served: true, storage: true, schema }] },
  };
}
