import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { mergeValues } from "../../addons/merge.ts";
import { sha256 } from "../../util/checksums.ts";
import type { CallContext } from "../protocol/provider.ts";
import type { FieldChange, KubernetesObject, Yaml } from "../talos/interface.ts";
import { timestamp } from "../world/clock.ts";
import type { World } from "../world/world.ts";
import { policyRefusal } from "./admission-policies.ts";
import { validateDatabase } from "./cloudnative-pg.ts";
import { admit } from "./cluster-api/webhooks.ts";
import { keepKeys } from "./encryption-keys.ts";
import { ApiError, noMatch, notFound } from "./errors.ts";
import { definitionCleanup, finalizersOf, foregroundDeletion, isHeld } from "./finalizers.ts";
import { recordType } from "./helm-record.ts";
import { type Kind, type Kinds, kindsOf, qualifiedPlural } from "./kinds.ts";
import { dependentsOf, disown } from "./owners.ts";
import { withResticKey } from "./restic-format.ts";
import { withSchema } from "./schema.ts";
import type { ClusterState } from "./state.ts";

/** The propagation policy for the dependents of a deleted object. */
export type Propagation = "background" | "foreground" | "orphan";

/** API of a cluster: an object store that validates kinds, namespaces and names. */
export class ClusterApi {
  readonly state: ClusterState;
  readonly world: World;

  constructor(world: World, state: ClusterState) {
    this.world = world;
    this.state = state;
    // Older labs did not store managers.
    state.byProvider ??= Object.fromEntries(Object.keys(state.objects).map((key) => [key, true]));
  }

  /**
   * Creates an object.
   * @throws ApiError if the object is invalid or already exists
   */
  create(object: KubernetesObject): KubernetesObject {
    if (this.state.objects[this.keyFor(object)]) {
      const type = qualifiedPlural(this.kindOf(object));
      throw new ApiError("AlreadyExists", `${type} "${object.metadata.name}" already exists`);
    }
    return this.apply(object);
  }

  apply(object: KubernetesObject): KubernetesObject {
    const kind = this.kindOf(object);
    const key = this.keyFor(object);
    const namespace = kind.namespaced ? (object.metadata.namespace ?? "default") : undefined;
    if (namespace !== undefined && !this.state.objects[`Namespace.//${namespace}`])
      throw notFound("namespaces", namespace);
    const before = this.state.objects[key];
    if (!before && namespace !== undefined && this.state.terminating?.[namespace] !== undefined) {
      const what = `${qualifiedPlural(kind)} "${object.metadata.name}" is forbidden`;
      const why = `unable to create new content in namespace ${namespace} because it is being terminated`;
      throw new ApiError("Forbidden", `${what}: ${why}`);
    }
    const refusal = before ? undefined : policyRefusal(this, object);
    if (refusal) throw new ApiError("Forbidden", refusal);
    validateDatabase(object, before);
    const admitted = withResticKey(admit(this.defined(kind, object, before), before));
    this.state.revision += 1;
    const stored: KubernetesObject = {
      ...withoutSecrets(admitted),
      // An update keeps what the controller has written: a bound claim stays bound.
      ...(kind.kind === "PersistentVolumeClaim" && before?.status
        ? { spec: { ...before.spec, ...admitted.spec }, status: before.status }
        : {}),
      metadata: {
        ...admitted.metadata,
        ...(namespace === undefined ? {} : { namespace }),
        ...(admitted.spec === undefined ? {} : { generation: generationOf(before, admitted) }),
        // A new UID is how Orrery notices a rebuilt cluster. After a loss, revisions and even the time can repeat.
        uid: before?.metadata.uid ?? randomUUID(),
        resourceVersion: String(this.state.revision),
        creationTimestamp: before?.metadata.creationTimestamp ?? timestamp(this.world.clock.nowMs),
        ...(before && isHeld(before) && before.metadata.deletionTimestamp !== undefined
          ? { deletionTimestamp: before.metadata.deletionTimestamp }
          : {}),
      },
    };
    // The API server's default for a volume that a user creates.
    if (kind.kind === "PersistentVolume" && !before)
      stored.spec = { persistentVolumeReclaimPolicy: "Retain", ...stored.spec };
    if (kind.kind === "Secret") keepKeys(this.state, stored, encodedData(admitted));
    this.state.objects[key] = stored;
    const deleted = this.state.deletedWorkloads?.[key];
    if (deleted && stored.metadata.annotations?.[releaseAnnotation]) this.state.workloads[key] = deleted;
    delete this.state.deletedWorkloads?.[key];
    if (kind.kind === "CustomResourceDefinition") this.define(definedBy(stored));
    if (before && isHeld(before)) this.finishDeletion(stored);
    this.world.touch();
    return stored;
  }

  get(apiVersion: string, kindName: string, name: string, namespace?: string): KubernetesObject | undefined {
    const kind = this.kinds.find(apiVersion, kindName);
    return kind ? this.state.objects[storeKey(kind, name, namespace)] : undefined;
  }

  /** Returns the current version of an object. */
  live({ apiVersion, kind, metadata }: KubernetesObject): KubernetesObject | undefined {
    return this.get(apiVersion, kind, metadata.name, metadata.namespace);
  }

  /** Returns whether the pods of a workload are ready. */
  runs(workload: string): boolean {
    const readyAtMs = this.state.workloads[workload]?.readyAtMs;
    return readyAtMs !== undefined && readyAtMs <= this.world.clock.nowMs;
  }

  isOlderThan({ metadata }: KubernetesObject, ageMs: number): boolean {
    return String(metadata.creationTimestamp) <= timestamp(this.world.clock.nowMs - ageMs);
  }

  setStatus(object: KubernetesObject, status: Record<string, unknown>): void {
    const live = this.live(object);
    if (!live || isDeepStrictEqual(live.status, status)) return;
    live.status = status;
    this.world.touch();
  }

  /**
   * Returns the objects of a resource type in kubectl's format, sorted by namespace and name; undefined if the type
   * does not exist.
   */
  list(resource: string): KubernetesObject[] | undefined {
    const kind = this.kinds.findResource(resource);
    if (!kind) return undefined;
    const keys = sortedKeys(this.state).get(`${kind.kind}.${kind.group}`) ?? [];
    return keys.map((key) => this.state.objects[key] as KubernetesObject);
  }

  /** Returns the objects of a resource type; empty if the type does not exist. */
  all(resource: string): KubernetesObject[] {
    return this.list(resource) ?? [];
  }

  /** Records which fields a manager has changed, if an engine needs that. */
  note(object: KubernetesObject, { manager, fields }: FieldChange): void {
    if (!manager.startsWith("kubectl")) return;
    const key = this.keyFor(object);
    this.state.byKubectl ??= {};
    this.state.byKubectl[key] = mergeValues(this.state.byKubectl[key] ?? {}, fields);
    this.world.touch();
  }

  /**
   * Removes ownership of fields from managers whose names begin with `kubectl`. Returns the fields; undefined if there
   * are none.
   */
  takeFromKubectl(object: KubernetesObject): Record<string, unknown> | undefined {
    const key = this.keyFor(object);
    const fields = this.state.byKubectl?.[key];
    if (!fields) return undefined;
    delete this.state.byKubectl?.[key];
    this.world.touch();
    return fields;
  }

  /** Deletes an object, if it exists, and the content of a deleted namespace or CRD. Finalizers delay the removal. */
  delete(
    apiVersion: string,
    kindName: string,
    name: string,
    namespace?: string,
    propagation: Propagation = "background",
  ): void {
    const kind = this.kinds.find(apiVersion, kindName);
    if (!kind) throw noMatch(kindName, apiVersion);
    const key = storeKey(kind, name, namespace);
    const object = this.state.objects[key];
    if (!object) return;
    const dependents = propagation === "background" ? [] : dependentsOf(this.state, object);
    if (propagation === "orphan") for (const dependent of dependents) disown(dependent, object);
    if (kind.kind === "Namespace") {
      this.terminate(object);
      return;
    }
    for (const instance of this.instancesOf(object)) this.deleteObject(instance);
    const waitsForDependents = propagation === "foreground" && dependents.length > 0;
    const added = [
      ...(waitsForDependents && !this.isFinalizedByController(object) ? [foregroundDeletion] : []),
      ...(this.instancesOf(object).length > 0 ? [definitionCleanup] : []),
    ];
    if (added.length > 0) object.metadata.finalizers = [...new Set([...finalizersOf(object), ...added])];
    if (!isHeld(object) && !this.isFinalizedByController(object)) this.remove(key);
    else if (object.metadata.deletionTimestamp === undefined) {
      object.metadata.deletionTimestamp = timestamp(this.world.clock.nowMs);
      this.state.revision += 1;
    }
    this.world.touch();
  }

  deleteObject({ apiVersion, kind, metadata }: KubernetesObject, propagation?: Propagation): void {
    this.delete(apiVersion, kind, metadata.name, metadata.namespace, propagation);
  }

  removeFinalizer(object: KubernetesObject, finalizer: string): void {
    object.metadata.finalizers = finalizersOf(object).filter((each) => each !== finalizer);
    this.finishDeletion(object);
    this.world.touch();
  }

  /** Returns whether one of the lab's controllers removes a deleted object, with {@link release}. */
  isFinalizedByController(object: KubernetesObject): boolean {
    const kind = this.kinds.find(object.apiVersion, object.kind);
    return kind !== undefined && (hasFinalizer(kind) || this.definitionOf(kind) !== undefined);
  }

  /** Returns the custom resources of a CRD, and none for any other object. */
  instancesOf({ kind, spec }: KubernetesObject): KubernetesObject[] {
    if (kind !== "CustomResourceDefinition") return [];
    const keys = sortedKeys(this.state).get(`${spec.names?.kind}.${spec.group}`) ?? [];
    return keys.map((key) => this.state.objects[key] as KubernetesObject);
  }

  /** Removes terminating namespaces once they are empty. */
  finishNamespaces(): void {
    for (const [name, atMs] of Object.entries(this.state.terminating ?? {})) {
      const isEmpty = () => !Object.values(this.state.objects).some(({ metadata }) => metadata.namespace === name);
      const namespace = this.get("v1", "Namespace", name);
      if (this.world.clock.nowMs < atMs || !isEmpty() || (namespace && isHeld(namespace))) continue;
      delete this.state.terminating?.[name];
      this.remove(`Namespace.//${name}`);
    }
  }

  /** Removes an object after its finalizer has finished. */
  release(object: KubernetesObject): void {
    this.remove(this.keyFor(object));
  }

  /** Adds custom resource definitions: `<group>/<version>/<Kind>` with true for namespaced kinds. */
  define(definitions: Record<string, boolean>): void {
    const { definitions: before } = this.state;
    if (Object.entries(definitions).every(([key, namespaced]) => before[key] === namespaced)) return;
    this.state.definitions = { ...before, ...definitions };
    this.world.touch();
  }

  /** Deletes the content of a namespace; the namespace itself is removed later. */
  private terminate(namespace: KubernetesObject): void {
    const { name } = namespace.metadata;
    if (this.state.terminating?.[name] !== undefined) return;
    this.state.terminating = { ...this.state.terminating, [name]: this.world.clock.nowMs + terminationMs };
    namespace.metadata.deletionTimestamp = timestamp(this.world.clock.nowMs);
    namespace.status = { phase: "Terminating" };
    for (const object of Object.values(this.state.objects)) {
      if (object.metadata.namespace === name) this.deleteObject(object);
    }
    this.world.touch();
  }

  get kinds(): Kinds {
    return kindsOf(this.state.definitions);
  }

  private kindOf(object: KubernetesObject): Kind {
    const kind = this.kinds.find(object.apiVersion, object.kind);
    if (!kind) throw noMatch(object.kind, object.apiVersion);
    return kind;
  }

  /** Returns the key of an object and its workload in the store. */
  keyFor(object: KubernetesObject): string {
    const kind = this.kindOf(object);
    const { name, namespace } = object.metadata;
    const refused = nameProblem(kind, name);
    const isForbidden = !kind.namespaced && namespace !== undefined;
    if (!refused && !isForbidden) return storeKey(kind, name, namespace);
    const problem = refused ? `metadata.name: ${refused}` : "metadata.namespace: Forbidden: not allowed on this type";
    throw new ApiError("Invalid", `${kind.kind} "${name}" is invalid: ${problem}`);
  }

  /**
   * Applies the defaults of a kind that Crossplane has defined. @throws ApiError if the object does not match the
   * definition
   */
  private defined(kind: Kind, object: KubernetesObject, before: KubernetesObject | undefined): KubernetesObject {
    const definition = this.definitionOf(kind);
    if (!definition) return object;
    const { object: fitting, problems } = withSchema(object, definition);
    if (problems.length > 0) {
      const what = `${kind.kind}.${kind.group} "${object.metadata.name}"`;
      throw new ApiError("Invalid", `${what} is invalid: ${problems.join(", ")}`);
    }
    // Writing the specification does not change the status.
    return fitting.status === undefined && before?.status !== undefined
      ? { ...fitting, status: before.status }
      : fitting;
  }

  /** Returns Crossplane's definition of a kind. */
  private definitionOf(kind: Kind): KubernetesObject | undefined {
    return this.state.objects[`${definitionKind}//${qualifiedPlural(kind)}`];
  }

  /** Removes a deleted object that has lost its last finalizer. */
  private finishDeletion(object: KubernetesObject): void {
    const isFree = object.metadata.deletionTimestamp !== undefined && !isHeld(object) && object.kind !== "Namespace";
    if (isFree && !this.isFinalizedByController(object)) this.release(object);
  }

  private remove(key: string): void {
    const object = this.state.objects[key];
    if (object?.kind === "CustomResourceDefinition") {
      const kept = Object.entries(this.state.definitions).filter(([kind]) => !(kind in definedBy(object)));
      this.state.definitions = Object.fromEntries(kept);
    }
    const workload = this.state.workloads[key];
    if (workload)
      this.state.deletedWorkloads = { ...this.state.deletedWorkloads, [key]: { ...workload, readyAtMs: undefined } };
    delete this.state.objects[key];
    delete this.state.workloads[key];
    delete this.state.byKubectl?.[key];
    delete this.state.byProvider?.[key];
    delete this.state.pendingDefinitions[key];
    this.state.revision += 1;
    this.world.touch();
  }
}

const indexes = new WeakMap<ClusterState, { revision: number; keys: Map<string, string[]> }>();

/** Returns the sorted keys of all objects by kind. They are cached, because controllers list objects often. */
function sortedKeys(state: ClusterState): Map<string, string[]> {
  const known = indexes.get(state);
  if (known?.revision === state.revision) return known.keys;
  const keys = Map.groupBy(Object.keys(state.objects).sort(), (key) => key.slice(0, key.indexOf("/")));
  indexes.set(state, { revision: state.revision, keys });
  return keys;
}

/** Time to delete an empty namespace. */
const terminationMs = 10_000;

const releaseAnnotation = "meta.helm.sh/release-name";

const definitionKind = "CompositeResourceDefinition.apiextensions.crossplane.io";

/**
 * Returns whether a kind has a finalizer. A Cluster API `Cluster` exists until all of its machines are deleted, a
 * `Machine` until its VM is, and an `Object` or a `Release` of Crossplane until what it manages is.
 */
function hasFinalizer({ kind, group }: Kind): boolean {
  if (group === "kubernetes.m.crossplane.io") return kind === "Object";
  if (group === "helm.m.crossplane.io") return kind === "Release";
  return (kind === "Cluster" || kind === "Machine") && group === "cluster.x-k8s.io";
}

function generationOf(before: KubernetesObject | undefined, object: KubernetesObject): number {
  const last = Number(before?.metadata.generation ?? 0);
  return before && isDeepStrictEqual(before.spec, object.spec) ? last : last + 1;
}

function storeKey(kind: Kind, name: string, namespace: string | undefined): string {
  return `${kind.kind}.${kind.group}/${kind.namespaced ? (namespace ?? "default") : ""}/${name}`;
}

/**
 * Most names must be DNS subdomains, and those of namespaces DNS labels. Roles can have any name that is valid in a
 * path.
 */
function nameProblem(kind: Kind, name: unknown): string | undefined {
  if (typeof name !== "string" || name === "") return "Required value: name or generateName is required";
  if (kind.group === "rbac.authorization.k8s.io") return undefined;
  const label = kind.kind === "Namespace" || kind.kind === "Service";
  const allowed = label ? /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/ : /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/;
  if (allowed.test(name)) return undefined;
  return `Invalid value: "${name}": a lowercase RFC ${label ? "1123 label" : "1123 subdomain"} must consist of lower case alphanumeric characters`;
}

/** Begins a value that is computed from a digest, and so stays readable. Its length is a multiple of 3, for Base64. */
export const derivedMark = "from-digest:";

/**
 * Replaces secret values with digests, because the lab's state is a plain text file. A digest is enough to detect
 * changes.
 */
export function withoutSecrets(object: KubernetesObject): KubernetesObject {
  // Programs read Helm's records.
  if (object.kind !== "Secret" || object.type === recordType) return object;
  const { stringData: _, ...rest } = object;
  // Controllers and programs read the keys of downstream clusters, which only open simulated machines.
  const { name, namespace } = object.metadata;
  const hasKeys = ["talos", "talosconfig", "ca"].some((ending) => name === `${namespace}-${ending}`);
  if (hasKeys || object.type === "cluster.x-k8s.io/secret") return { ...rest, data: encodedData(object) };
  // A value that a client has read and writes again stays the same.
  const isDigest = (value: string): boolean => value.startsWith("sha256:") || value.startsWith(btoa(derivedMark));
  const digestOf = (value: string): string => (isDigest(value) ? value : `sha256:${sha256(value)}`);
  const digests = Object.entries(encodedData(object)).map(([key, value]) => [key, digestOf(String(value))]);
  return { ...rest, data: Object.fromEntries(digests) };
}

/** Returns the data of a Secret as the API does, with encoded texts. */
export function encodedData({ data, stringData }: Yaml): Record<string, unknown> {
  const texts = Object.entries(stringData ?? {});
  const encoded = texts.map(([key, value]) => [key, Buffer.from(String(value)).toString("base64")]);
  return { ...data, ...Object.fromEntries(encoded) };
}

/** Kinds of a definition: `<group>/<version>/<Kind>` to whether the kind lives in namespaces. */
export function definedBy({ spec }: KubernetesObject): Record<string, boolean> {
  const { group, names, scope, versions } = spec;
  const served: Yaml[] = versions.filter(({ served }: Yaml) => served);
  return Object.fromEntries(served.map(({ name }) => [`${group}/${name}/${names.kind}`, scope === "Namespaced"]));
}

/** The API of a cluster, or why it is not available. */
export type Connection = { api: ClusterApi; unreachable?: undefined } | { api?: undefined; unreachable: string };

/** Connects to the cluster of a resource's provider. */
export type Connect = (context: CallContext) => Connection;

/** @throws Error with the message for the reason if the cluster is not available */
export function reachable({ api, unreachable }: Connection, messageFor: (reason: string) => string): ClusterApi {
  if (!api) throw new Error(messageFor(unreachable));
  return api;
}
