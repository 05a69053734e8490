/**
 * provider-kubernetes: applies the manifests of `Object`s with the permissions of its service account, and reports
 * their status.
 * Source: github.com/crossplane-contrib/provider-kubernetes, v1.2.1: internal/controller/namespaced/object (readiness,
 * what a deletion does); crossplane/crossplane-runtime, v2.0.0-rc.1: pkg/reconciler/managed (management policies,
 * conditions).
 */
import { isDeepStrictEqual } from "node:util";
import { groupOf } from "../../../model/facts.ts";
import { recordsIn } from "../../protocol/properties.ts";
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import type { ClusterApi } from "../api.ts";
import { condition } from "../fields.ts";
import { serverSideApplied } from "../server-side-apply.ts";
import { holds } from "./functions.ts";
import { allows, syncedCondition } from "./managed-resources.ts";

const account = "provider-kubernetes";

export function applyObjects(api: ClusterApi): void {
  api.state.crossplane ??= { applied: {} };
  const { applied } = api.state.crossplane;
  const objects = api.all("objects.kubernetes.m.crossplane.io");
  const groups = objects.length > 0 ? groupsOf(api) : new Set<string>();
  for (const object of objects) {
    const key = api.keyFor(object);
    const { manifest } = object.spec.forProvider;
    try {
      if (object.metadata.deletionTimestamp !== undefined) {
        if (!allows(object, "Delete") || isGone(api, manifest)) {
          delete applied[key];
          api.release(object);
        }
        continue;
      }
      assertPermission(api, object, groups);
      if (allows(object, "Update")) {
        put(api, manifest, applied[key]);
        applied[key] = manifest;
      }
      show(api, object, undefined, isReady(api, object));
    } catch (error) {
      show(api, object, (error as Error).message, false);
    }
  }
  for (const key of Object.keys(applied)) if (!(key in api.state.objects)) delete applied[key];
}

/** Deletes an object. Returns true if it no longer exists. */
function isGone(api: ClusterApi, object: KubernetesObject): boolean {
  const live = api.live(object);
  if (live && live.metadata.deletionTimestamp === undefined) api.deleteObject(object);
  return api.live(object) === undefined;
}

function put(api: ClusterApi, manifest: KubernetesObject, before: KubernetesObject | undefined): void {
  const live = api.live(manifest);
  const desired = serverSideApplied(live, before, manifest);
  const { status, ...present } = live ?? ({} as KubernetesObject);
  if (live && isDeepStrictEqual(present, desired)) return;
  const written = api.apply(desired);
  if (status !== undefined) written.status = status;
}

function isReady(api: ClusterApi, { spec }: KubernetesObject): boolean {
  const { readiness, forProvider } = spec;
  const live = api.live(forProvider.manifest);
  if (!live) return false;
  if (readiness?.policy !== "DeriveFromCelQuery") return true;
  const { generation } = live.metadata;
  const asked = { metadata: { generation }, spec: live.spec, ...(live.status ? { status: live.status } : {}) };
  return holds(readiness.celQuery ?? "", asked);
}

/** @throws Error with the API's message if the provider's configuration or permission is missing */
function assertPermission(api: ClusterApi, { metadata, spec }: KubernetesObject, groups: ReadonlySet<string>): void {
  const { providerConfigRef: { kind = "", name = "" } = {}, forProvider } = spec;
  if (!api.get("kubernetes.m.crossplane.io/v1alpha1", kind, name, metadata.namespace)) {
    throw new Error(
      `connect failed: cannot get provider config: ${kind}.kubernetes.m.crossplane.io "${name}" not found`,
    );
  }
  const { manifest } = forProvider;
  const group = groupOf(manifest.apiVersion);
  if (groups.has(group)) return;
  throw new Error(
    `observe failed: cannot get object: ${manifest.kind}.${group} "${manifest.metadata.name}" is forbidden: User "system:serviceaccount:crossplane-system:${account}" cannot get resource`,
  );
}

/** Returns the API groups that the provider's service account can access. */
function groupsOf(api: ClusterApi): Set<string> {
  const isAccount = ({ kind, name }: Yaml) => kind === "ServiceAccount" && name === account;
  const rules = api
    .all("clusterrolebindings")
    .filter(({ subjects }) => recordsIn(subjects).some(isAccount))
    .map(({ roleRef }) => api.get("rbac.authorization.k8s.io/v1", "ClusterRole", (roleRef as Yaml).name)?.rules);
  return new Set(rules.flatMap(recordsIn).flatMap(({ apiGroups }) => apiGroups as string[]));
}

function show(api: ClusterApi, object: KubernetesObject, problem: string | undefined, ready: boolean): void {
  const observedGeneration = object.metadata.generation;
  const synced = syncedCondition(object, problem);
  api.setStatus(object, { conditions: [synced, condition("Ready", ready, { observedGeneration })] });
}
