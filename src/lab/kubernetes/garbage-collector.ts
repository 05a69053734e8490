/**
 * Deletes objects whose owners are gone, and finishes deletions that wait for dependents.
 * Source: kubernetes.io/docs/concepts/architecture/garbage-collection.
 */
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";
import { definitionCleanup, finalizersOf, foregroundDeletion } from "./finalizers.ts";
import { dependentsOf } from "./owners.ts";

export function collectGarbage(api: ClusterApi): void {
  for (let revision = -1; revision !== api.state.revision;) {
    revision = api.state.revision;
    const objects = Object.values(api.state.objects);
    for (const object of objects) if (object.metadata.deletionTimestamp === undefined) collect(api, object);
    for (const object of objects) if (object.metadata.deletionTimestamp !== undefined) finish(api, object);
  }
}

/** Deletes an object without a remaining owner. If it has one, it only loses the references to the others. */
function collect(api: ClusterApi, object: KubernetesObject): void {
  const { ownerReferences, namespace } = object.metadata;
  if (!ownerReferences) return;
  const kept = ownerReferences.filter((reference) => !isGone(api, reference, namespace));
  if (kept.length === ownerReferences.length) return;
  const isAwaited = ownerReferences.some((reference) => ownerOf(api, reference, namespace));
  if (kept.length === 0) api.deleteObject(object, isAwaited ? "foreground" : "background");
  else object.metadata.ownerReferences = kept;
  api.world.touch();
}

/** The lab does not store every owner, such as nodes and ReplicaSets. References to those have no UID of its API. */
function isGone(api: ClusterApi, reference: Yaml, namespace?: string): boolean {
  if (!/^[\da-f-]{36}$/.test(reference.uid ?? "")) return false;
  const owner = ownerOf(api, reference, namespace);
  return !owner || waitsForDependents(api, owner);
}

function ownerOf(api: ClusterApi, reference: Yaml, namespace?: string): KubernetesObject | undefined {
  const found = api.get(reference.apiVersion, reference.kind, reference.name, namespace);
  return found?.metadata.uid === reference.uid ? found : undefined;
}

function waitsForDependents(api: ClusterApi, owner: KubernetesObject): boolean {
  const isDeleted = owner.metadata.deletionTimestamp !== undefined;
  return isDeleted && finalizersOf(owner).includes(foregroundDeletion) && !api.isFinalizedByController(owner);
}

function finish(api: ClusterApi, object: KubernetesObject): void {
  if (finalizersOf(object).includes(definitionCleanup) && api.instancesOf(object).length === 0) {
    api.removeFinalizer(object, definitionCleanup);
  }
  if (!waitsForDependents(api, object)) return;
  const blocks = ({ metadata }: KubernetesObject): boolean =>
    metadata.deletionTimestamp === undefined ||
    (metadata.ownerReferences ?? []).some((each) => each.uid === object.metadata.uid && each.blockOwnerDeletion);
  if (!dependentsOf(api.state, object).some(blocks)) api.removeFinalizer(object, foregroundDeletion);
}
