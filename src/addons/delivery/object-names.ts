/** Builds and parses the names of the Pulumi resources that belong to add-ons. */
import type { AddonPlan, KubernetesObject } from "../addon.ts";

/** Returns the name of the resource for an object of an add-on. */
export function objectResourceName(cluster: string, addon: AddonPlan, { kind, metadata }: KubernetesObject): string {
  const { name, namespace = addon.namespace.name } = metadata;
  const place = namespace === addon.namespace.name ? name : `${namespace}-${name}`;
  return `${cluster}-${addon.name}-${kind.toLowerCase()}-${place}`;
}

/** Returns the name of the resource for a namespace that the stack does not own. No namespace has a dot in its name. */
export function keptNamespaceResource(cluster: string, namespace: string): string {
  return `${cluster}-namespace-${namespace}.kept`;
}

export function isKeptNamespaceResource(name: string): boolean {
  return /-namespace-[^.]+\.kept$/.test(name);
}

/** Returns the name of the resource for a Secret. It contains no add-on, because add-ons can share a Secret. */
export function secretResourceName(cluster: string, { name, namespace }: Omit<ResourceContent, "kind">): string {
  return `${cluster}-secret-${namespace}-${name}`;
}

/**
 * Name suffixes of the additional ClusterProfiles, ConfigMaps, Kustomizations and Applications that deliver an add-on.
 */
export const partEndings: readonly string[] = ["-before", "-namespace", "-objects", "-values"];

/** Identifies the Kubernetes object that a resource manages. A Helm release has no kind. */
interface ResourceContent {
  kind?: string | undefined;
  name?: string | undefined;
  namespace?: string | undefined;
}

/**
 * Returns the add-on of a resource, even if the stack file no longer has it; undefined for the namespaces and Secrets that
 * add-ons can share. The beginning of the name is not enough, because `flux-operator` begins with `flux`.
 */
export function addonOfResource(cluster: string, resource: string, content: ResourceContent): string | undefined {
  const { kind, name, namespace } = content;
  if (kind === "Secret" && resource === secretResourceName(cluster, content)) return undefined;
  if (kind === "Namespace" && resource === `${cluster}-namespace-${name}`) return undefined;
  const places = [name, `${namespace}-${name}`, ""];
  return splitResourceName(cluster, resource, kind).find(({ place }) => places.includes(place))?.addon;
}

/**
 * Returns each way to read a name as `<cluster>-<add-on>-<kind>-<place>`. The place is the object's name, with its
 * namespace if that is not the add-on's. It is empty for the resources of a chart.
 */
export function splitResourceName(
  cluster: string,
  resource: string,
  kind?: string,
): { addon: string; place: string }[] {
  if (!resource.startsWith(`${cluster}-`)) return [];
  const words = resource.slice(cluster.length + 1).split("-");
  if (kind === undefined) return [{ addon: words.join("-"), place: "" }];
  return words.flatMap((word, index) =>
    index > 0 && word === kind.toLowerCase()
      ? { addon: words.slice(0, index).join("-"), place: words.slice(index + 1).join("-") }
      : [],
  );
}
