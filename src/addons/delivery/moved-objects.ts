/**
 * Finds the Kubernetes objects that move from one add-on to another, so that they get an alias. The name of a Pulumi
 * resource contains its add-on, so without an alias Pulumi would apply the object under the new name, and then delete
 * it under the old one.
 */

import { groupOf } from "../../model/facts.ts";
import { idOfObject } from "../../operations/observed/gitops-objects.ts";
import type { AddonPlan, KubernetesObject, Values } from "../addon.ts";
import { isKeptNamespace, namespacesOf } from "../plan/namespaces.ts";
import { objectId } from "./engine-objects.ts";
import { keptNamespaceResource, objectResourceName, secretResourceName } from "./object-names.ts";

type ByResource = ReadonlyMap<string, KubernetesObject>;

/** Returns the namespaces and additional objects that Pulumi applies, by the names of their resources. */
export function plannedObjects(cluster: string, addons: readonly AddonPlan[]): ByResource {
  const planned = new Map<string, KubernetesObject>();
  for (const { name } of namespacesOf(addons)) {
    planned.set(`${cluster}-namespace-${name}`, { apiVersion: "v1", kind: "Namespace", metadata: { name } });
  }
  for (const addon of addons.filter(({ fromGit }) => !fromGit)) {
    for (const object of [...addon.objectsBefore, ...addon.objects])
      planned.set(objectResourceName(cluster, addon, object), object);
  }
  return planned;
}

/**
 * Returns the former names of resources, by their new names.
 * @param stored inputs of the deployed resources, by name
 */
export function movedObjects(
  cluster: string,
  addons: readonly AddonPlan[],
  stored: ReadonlyMap<string, Values> = new Map(),
): Map<string, string> {
  const planned = plannedObjects(cluster, addons);
  const leaving = new Map<string, string>();
  for (const [resource, inputs] of stored) {
    if (!planned.has(resource) && isObjectResource(cluster, resource, inputs)) leaving.set(objectId(inputs), resource);
  }
  const moved = new Map<string, string>();
  for (const [resource, object] of planned) {
    const { name } = object.metadata;
    const isKept = resource === `${cluster}-namespace-${name}` && isKeptNamespace(name, addons);
    const isStored = stored.has(resource) || (isKept && stored.has(keptNamespaceResource(cluster, name)));
    const former = leaving.get(objectId(object));
    if (former === undefined || isStored) continue;
    moved.set(resource, former);
    leaving.delete(objectId(object));
  }
  return moved;
}

/**
 * Returns the Pulumi alias for an object whose API version has changed. It needs one, because the resource's type
 * contains that version.
 * @param stored inputs of the deployed resource with the same name
 */
export function formerApiVersion({ apiVersion, kind }: KubernetesObject, stored: Values = {}): { type: string }[] {
  const former = stored.apiVersion;
  const isNewVersion = typeof former === "string" && former !== apiVersion && groupOf(former) === groupOf(apiVersion);
  return isNewVersion ? [{ type: `kubernetes:${former}:${kind}` }] : [];
}

/**
 * Returns the name of another planned resource that manages the same Kubernetes object as a deleted resource.
 * @param live outputs of the deleted resource. Unlike its inputs, they only have a namespace if its kind has one
 */
export function otherResourceOf(resource: string, live: KubernetesObject, planned: ByResource): string | undefined {
  const idOf = (object: KubernetesObject): string =>
    idOfObject(live.metadata.namespace ? object : { ...object, metadata: { name: object.metadata.name } });
  const names = [...planned].flatMap(([name, object]) => (idOf(object) === idOf(live) ? name : []));
  return names.includes(resource) ? undefined : names[0];
}

/**
 * Returns whether a resource is a plain Kubernetes object of an add-on. Helm releases, the objects that deliver a
 * chart, and Secrets with values from the stack's secrets are not.
 */
export function isObjectResource(cluster: string, resource: string, inputs: object): inputs is KubernetesObject {
  const { kind, metadata } = inputs as Partial<KubernetesObject>;
  if (!kind || !metadata || !resource.startsWith(`${cluster}-`)) return false;
  const places = [metadata.name, `${metadata.namespace}-${metadata.name}`];
  return (
    resource !== secretResourceName(cluster, metadata) &&
    places.some((place) => resource.endsWith(`-${kind.toLowerCase()}-${place}`))
  );
}
