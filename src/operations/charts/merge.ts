/**
 * Computes an object after Helm's patch. A dry run of server-side apply would differ: it keeps the fields that the chart
 * drops, and then rejects changes that Helm can make, such as another type of probe.
 * Source: github.com/helm/helm, v3.20.2: pkg/kube/client.go (`createPatch`); k8s.io/api (`patchMergeKey`, `retainKeys`).
 */
import { isDeepStrictEqual } from "node:util";
import { isObject } from "../../config/is-object.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import { isBuiltIn, isDefinition } from "./manifest.ts";

const mergeKeys = new Map<string, string[]>([
  ["containers", ["name"]],
  ["initContainers", ["name"]],
  ["env", ["name"]],
  ["volumes", ["name"]],
  ["imagePullSecrets", ["name"]],
  ["secrets", ["name"]],
  ["webhooks", ["name"]],
  ["volumeMounts", ["mountPath"]],
  ["hostAliases", ["ip"]],
  ["ports", ["containerPort", "port"]],
]);

/** Returns the items of a list by their merge key; undefined if Kubernetes replaces the list as a whole. */
export function itemsByKey(field: string, list: unknown = []): Map<string, unknown> | undefined {
  const keys = mergeKeys.get(field);
  if (!keys || !Array.isArray(list)) return undefined;
  const entries = list.flatMap((item): [string, unknown][] => {
    const key = keys.map((each) => valueAt(item, [each])).find((each) => each !== undefined);
    const protocol = valueAt(item, ["protocol"]) ?? "TCP";
    return key === undefined ? [] : [[protocol === "TCP" ? String(key) : `${key}/${protocol}`, item]];
  });
  const items = new Map(entries);
  return items.size === list.length ? items : undefined;
}

/** Fields that a controller can take over. The chart's value then only counts as the initial one. */
const controlledFields = ["replicas", "failurePolicy", "rules"];

export const userTools =
  /^(kubectl|helm|pulumi|orrery|argocd|k9s|headlamp|node-fetch|mozilla|curl|before-first-apply)/i;

/**
 * Predicts the object that results when Helm applies `wanted` to the live one.
 * @param previous the object in the deployed chart; without it, every field of `wanted` is restored
 */
export function patched(
  live: KubernetesObject,
  wanted: KubernetesObject,
  previous?: KubernetesObject,
): KubernetesObject {
  const isStrategic = isBuiltIn(wanted) && !isDefinition(wanted);
  const controlled = controlledIn(live);

  const merge = (now: unknown, next: unknown, before: unknown, field: string, parent: string): unknown => {
    if (isDeepStrictEqual(before, next)) {
      // For CRDs and custom resources, Helm only sends what differs between the manifests, so the live value stays.
      if (previous && !isStrategic) return now;
      const isSet = controlled.has(field) || (parent === "data" && !next);
      if (isSet || contains(now, next)) return now;
    }
    if (isObject(next) && isObject(now)) {
      const old = isObject(before) ? before : {};
      const hasOneKind = isStrategic && (field === "strategy" || parent === "volumes");
      const kept = Object.entries(now).filter(([key]) => !hasOneKind && !Object.hasOwn(old, key));
      const own = Object.keys(next).map((key) => [key, merge(now[key], next[key], old[key], key, field)]);
      const all = Object.entries(Object.fromEntries([...kept, ...own]));
      return Object.fromEntries(all.filter(([, value]) => value !== undefined));
    }
    const [current, planned, old] = [now, next, before ?? []].map((list) => itemsByKey(field, list));
    if (!isStrategic || !current || !planned || !old) return next ?? undefined;
    return [
      ...[...planned].map(([key, item]) => merge(current.get(key), item, old.get(key), "", field)),
      ...[...current].flatMap(([key, item]) => (planned.has(key) || old.has(key) ? [] : [item])),
    ];
  };
  const result = merge(live, inPlaceOf(live, wanted), inPlaceOf(live, previous ?? wanted), "", "");
  return result as KubernetesObject;
}

/** Gives an object the namespace of the live one, because a manifest does not show whether its kind is namespaced. */
function inPlaceOf(live: KubernetesObject, object: KubernetesObject): KubernetesObject {
  return { ...object, metadata: { ...object.metadata, namespace: live.metadata.namespace } };
}

function controlledIn(live: KubernetesObject): Set<string> {
  const managers = (valueAt(live, ["metadata", "managedFields"]) ?? []) as Record<string, unknown>[];
  const owned = JSON.stringify(
    managers.filter(({ manager, subresource }) => subresource !== "status" && !userTools.test(String(manager))),
  );
  return new Set(["caBundle", ...controlledFields.filter((field) => owned.includes(`"f:${field}":{}`))]);
}

/** Returns whether a live value only adds to that of a chart. Kubernetes adds defaults, and omits empty values. */
function contains(live: unknown, wanted: unknown): boolean {
  if (wanted === null || wanted === undefined) return true;
  if (Array.isArray(wanted)) {
    const items = Array.isArray(live) ? live : [];
    return items.length === wanted.length && wanted.every((item, index) => contains(items[index], item));
  }
  if (isObject(wanted)) return Object.entries(wanted).every(([key, value]) => contains(valueAt(live, [key]), value));
  return live === wanted || (live === undefined && wanted === "");
}
