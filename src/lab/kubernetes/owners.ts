/** Owner references. An object has at most one controller. */
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import type { ClusterState } from "./state.ts";

export function controllerOf({ metadata }: KubernetesObject): Yaml | undefined {
  return metadata.ownerReferences?.find(({ controller }) => controller === true);
}

/** Returns whether an object is the controller of another one. */
export function controlled(object: KubernetesObject, by: KubernetesObject): boolean {
  return controllerOf(object)?.uid === by.metadata.uid;
}

/** Sets the controller of an object; returns false if it already has another one. */
export function takeControl(object: KubernetesObject, by: KubernetesObject): boolean {
  const present = controllerOf(object);
  if (present) return present.uid === by.metadata.uid;
  const { apiVersion, kind, metadata } = by;
  const mine = { apiVersion, kind, name: metadata.name, uid: metadata.uid, controller: true };
  object.metadata.ownerReferences = [...(object.metadata.ownerReferences ?? []), mine];
  return true;
}

/** Returns the objects that have an owner reference to an object. */
export function dependentsOf({ objects }: ClusterState, owner: KubernetesObject): KubernetesObject[] {
  const refers = ({ uid }: Yaml): boolean => uid !== undefined && uid === owner.metadata.uid;
  return Object.values(objects).filter(({ metadata }) => metadata.ownerReferences?.some(refers));
}

/** Removes the references of an object to one of its owners. */
export function disown({ metadata }: KubernetesObject, owner: KubernetesObject): void {
  metadata.ownerReferences = metadata.ownerReferences?.filter(({ uid }) => uid !== owner.metadata.uid);
  if (!metadata.ownerReferences?.length) delete metadata.ownerReferences;
}
