/**
 * Maps the resources of Pulumi's Kubernetes provider to their Kubernetes objects. A Helm release counts as an object of
 * the kind `Release`.
 */
import { valueAt } from "../../../config/schema-tree.ts";
import { groupOf, type KubernetesObject } from "../../../model/facts.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import { types } from "../../../model/resource-types.ts";
import { readLive } from "../../charts/dry-run.ts";
import { idOf, isDefinition, normalized, objectsIn, titleOf } from "../../charts/manifest.ts";
import { decodeRecord, type HelmRecord, readRecords } from "../../clients/helm-storage.ts";
import { LiveCluster } from "../../clients/live-cluster.ts";
import { knownInputs } from "../../hooks/plain-inputs.ts";

type Values = Record<string, unknown>;

/**
 * Returns whether a resource is a patch, which only sets and removes fields of an object.
 * Source: github.com/pulumi/pulumi-kubernetes, v4.34.2: provider/pkg/kinds/util.go.
 */
export function isPatch(type: string, { kind }: Values = {}): boolean {
  return type.endsWith(`:${kind}Patch`);
}

/** Returns the name and the namespace in the inputs or outputs of a resource. */
export function placeIn(type: string, values: Values = {}): { name?: unknown; namespace?: unknown } {
  const { name, namespace } = (type === types.helmRelease ? values : (values.metadata ?? {})) as Values;
  return { name, namespace };
}

/** Returns what identifies the object of a resource; undefined if its name is not known yet. */
export function objectOf(type: string, { name, namespace }: ReturnType<typeof placeIn>): KubernetesObject | undefined {
  if (typeof name !== "string" || typeof (namespace ?? "") !== "string") return undefined;
  const [, apiVersion = "", kind = ""] = type.split(":");
  const metadata = { name, namespace: (namespace as string | undefined) || undefined };
  return { apiVersion: apiVersion.replace(/^core\//, ""), kind, metadata };
}

/** Like {@link objectOf}, for the arguments of a Pulumi hook, which wrap each secret value in an Output. */
export async function objectIn(type: string, { metadata, name, namespace }: Values = {}) {
  return objectOf(type, placeIn(type, await knownInputs({ metadata, name, namespace })));
}

export function isRelease({ apiVersion, kind }: KubernetesObject): boolean {
  return `kubernetes:${apiVersion}:${kind}` === types.helmRelease;
}

/** Returns `Secret shop/login` or `Helm release shop/web`. */
export function labelOf(object: KubernetesObject): string {
  return titleOf(isRelease(object) ? { ...object, kind: "Helm release" } : object);
}

export function uidOf(object: unknown): unknown {
  return valueAt(object, ["metadata", "uid"]);
}

export function namespaceOf({ metadata }: KubernetesObject): string {
  return metadata.namespace ?? "default";
}

/**
 * Returns whether a resource refers to a live object in the same cluster. Only the live object shows whether its kind
 * is namespaced.
 */
export function isSameObject(object: KubernetesObject, live: KubernetesObject): boolean {
  return idOf(object, live.metadata.namespace ? namespaceOf(object) : "") === idOf(live);
}

/** Returns whether an object is in a live namespace, or is an instance of a live CRD. */
export function isContainedIn(object: KubernetesObject, live: KubernetesObject): boolean {
  if (live.kind === "Namespace" && live.apiVersion === "v1") return object.metadata.namespace === live.metadata.name;
  return (
    isDefinition(live) &&
    valueAt(live.spec, ["group"]) === groupOf(object.apiVersion) &&
    valueAt(live.spec, ["names", "kind"]) === object.kind
  );
}

/**
 * Reads an object. A Helm release gets the UID of the Secret that stores its newest revision, and its objects in
 * `items`.
 * @returns undefined if it does not exist
 * @throws Error with the output of kubectl
 */
export async function readResourceObject(
  kubeconfig: KubeconfigText,
  object: KubernetesObject,
): Promise<KubernetesObject | undefined> {
  const place = { name: object.metadata.name, namespace: namespaceOf(object) };
  const located = { ...object, metadata: place };
  if (!isRelease(object)) return (await readLive(kubeconfig, [located]))(located);
  const { kubectl } = LiveCluster.at(kubeconfig);
  const records = readRecords(kubectl, { release: place, except: ["superseded", "uninstalled"] });
  const [record]: HelmRecord[] = await explained(`cannot read ${labelOf(located)}`, records);
  if (!record) return undefined;
  const items = objectsIn(decodeRecord(record).manifest ?? "").map((each) => normalized(each, place.namespace));
  return { ...object, metadata: { ...place, uid: uidOf(record) } as KubernetesObject["metadata"], items };
}

/**
 * Returns the live objects that the provider deletes for a result of {@link readResourceObject}.
 * Source: github.com/helm/helm, v3.20.2: pkg/action/uninstall.go (`deleteRelease` reads the policy from the manifest).
 * @throws Error with the output of kubectl
 */
export async function deletedObjects(kubeconfig: KubeconfigText, live: KubernetesObject): Promise<KubernetesObject[]> {
  if (!isRelease(live)) return [live];
  const deleted = (live.items as KubernetesObject[]).filter(
    ({ metadata }) => metadata.annotations?.["helm.sh/resource-policy"]?.trim().toLowerCase() !== "keep",
  );
  const liveOf = await readLive(kubeconfig, deleted);
  return deleted.flatMap((object) => liveOf(object) ?? []);
}
