import { isDeepStrictEqual } from "node:util";
import { sha256 } from "../../../util/checksums.ts";
import type { KubernetesObject } from "../../talos/interface.ts";
import type { World } from "../../world/world.ts";
import { type ClusterApi, withoutSecrets } from "../api.ts";
import { referenceTo } from "../fields.ts";
import { serverSideApplied } from "../server-side-apply.ts";
import type { GitState, ObjectReference } from "../state.ts";

/** Returns an engine's progress for an object; reset if the specification has changed. */
export function gitStateOf(api: ClusterApi, object: KubernetesObject): GitState {
  api.state.git ??= {};
  const key = api.keyFor(object);
  const spec = sha256(JSON.stringify(object.spec));
  const before = api.state.git[key];
  if (before?.spec === spec) return before;
  const kept = before ? { objects: before.objects, ...(before.applied ? { applied: before.applied } : {}) } : undefined;
  const started: GitState = { objects: [], ...kept, spec, onDelete: "keep" };
  api.state.git[key] = started;
  api.world.touch();
  return started;
}

/** Deletes the resources of deleted objects, unless they must be kept. */
export function forgetGone(api: ClusterApi, prefix: string, present: readonly KubernetesObject[]): void {
  const keys = new Set(present.map((object) => api.keyFor(object)));
  for (const [key, state] of Object.entries(api.state.git ?? {})) {
    if (!key.startsWith(prefix) || keys.has(key)) continue;
    delete api.state.git?.[key];
    if (state.onDelete === "remove") for (const object of state.objects) remove(api, object);
    api.world.touch();
  }
}

export function isDue(world: World, { lastPollMs }: GitState, intervalMs: number): boolean {
  return lastPollMs === undefined || world.clock.nowMs >= lastPollMs + intervalMs;
}

/** Applies an object and records it. Returns false if it was unchanged. */
export function put(api: ClusterApi, state: GitState, desired: KubernetesObject, before?: KubernetesObject): boolean {
  const changed = changedBy(api, desired, before);
  if (changed) api.apply(changed);
  track(state, desired);
  return changed !== undefined;
}

export function track(state: GitState, desired: KubernetesObject): void {
  const reference = referenceTo(desired);
  if (!state.objects.some((other) => isDeepStrictEqual(other, reference))) state.objects.push(reference);
}

/** Returns the object to write, with fields of other managers; undefined if nothing has changed. */
export function changedBy(
  api: ClusterApi,
  desired: KubernetesObject,
  before: KubernetesObject | undefined,
): KubernetesObject | undefined {
  const found = find(api, referenceTo(desired));
  if (!found) return desired;
  const { status: _, ...live } = found;
  // Secret data is stored as digests.
  if (desired.kind === "Secret")
    return isDeepStrictEqual(withoutSecrets(desired).data, live.data) ? undefined : desired;
  const after = serverSideApplied(found, before, desired);
  return isDeepStrictEqual(after, live) ? undefined : after;
}

/** Returns applied objects that are no longer desired. */
export function stale(state: GitState, desired: readonly KubernetesObject[]): ObjectReference[] {
  const wishes = new Set(desired.map((object) => JSON.stringify(referenceTo(object))));
  return state.objects.filter((object) => !wishes.has(JSON.stringify(object)));
}

export function find(api: ClusterApi, { apiVersion, kind, name, namespace }: ObjectReference) {
  return api.get(apiVersion, kind, name, namespace);
}

/** Deletes an object, whose kind may no longer exist. */
export function remove(api: ClusterApi, object: ObjectReference): void {
  const { apiVersion, kind, name, namespace } = object;
  if (find(api, object)) api.delete(apiVersion, kind, name, namespace);
}

/** Removes objects from the record of applied ones. */
export function drop(state: GitState, objects: readonly ObjectReference[]): void {
  state.objects = state.objects.filter((object) => !objects.includes(object));
}

/** Sets the default namespace of an object, if its kind is namespaced. */
export function inNamespace(api: ClusterApi, object: KubernetesObject, namespace: string): KubernetesObject {
  // For an unknown kind, the API will return an error.
  const isNamespaced = api.kinds.find(object.apiVersion, object.kind)?.namespaced ?? false;
  if (object.metadata.namespace !== undefined || !isNamespaced) return object;
  return { ...object, metadata: { ...object.metadata, namespace } };
}

export function annotationOf(object: KubernetesObject | undefined, name: string): string | undefined {
  return object?.metadata.annotations?.[name];
}
