/**
 * Finds the withdrawals of a change: the providers that it removes or restricts. A provider here is something from an
 * add-on that users' objects can refer to, such as a StorageClass or a Gateway. Pure functions.
 */
import type { ProvidedClass } from "../../../addons/addon.ts";
import { classPolicies } from "../../../addons/plan/chart-classes.ts";
import { entryOf } from "../../../addons/versions/upgrade-rules.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { groupOf, type KubernetesObject } from "../../../model/facts.ts";
import { idOfObject } from "../../../operations/observed/gitops-objects.ts";
import { controllerOf } from "../../../operations/references/controllers.ts";
import { defaultClassAnnotation, legacyClassAnnotation } from "../../../operations/references/names.ts";
import type { Rule } from "../../../operations/references/rule.ts";
import { ruleOf, rules } from "../../../operations/references/rules.ts";
import type { Delivered, PlatformChange } from "./deliveries.ts";

interface Provider {
  addon: string;
  object: KubernetesObject;
  rule: Rule;
  /**
   * True if it is known from the add-on's catalogue entry or Helm release, not from a manifest. The cluster need not
   * have an object for it.
   */
  isDeclared: boolean;
}

export interface Withdrawal extends Provider {
  /** False if the provider stays, but serves fewer objects. */
  isRemoved: boolean;
}

/**
 * Kinds whose objects have a namespace. A custom add-on also sets a namespace on cluster-scoped kinds, where it's
 * ignored.
 */
const namespacedKinds = ["Gateway", "Issuer", "NetworkAttachmentDefinition", "SecretStore"];

/** For each kind, how the settings `provided` and `provides` name an object of that kind. */
const capabilities: Record<string, (name: string) => string> = {
  APIService: () => "metrics",
  Controller: (group) => `crd:${group}`,
  GatewayClass: (name) => `gateway-class:${name}`,
  IngressClass: (name) => `ingress-class:${name}`,
  StorageClass: (name) => `storage-class:${name}`,
};

export function withdrawalsOf({ before, after, provided }: PlatformChange): Withdrawal[] {
  const planned = new Map(providersOf(after).map(({ object }) => [idOfObject(object), object]));
  const earlier = before.flatMap((addon): Provider[] => {
    if (after.some(({ name }) => name === addon.name)) return providersOf([addon]);
    const entry = entryOf(addon.name);
    if (entry?.keptBy !== undefined) return [];
    // Skip storage add-ons. The data loss guards check them, and their hints are about the volumes.
    if (entry?.volumeDrivers) return [];
    return [...providersOf([addon]), ...declared(addon.name, entry ? controllersOf(addon.name) : releasedBy(addon))];
  });
  return earlier.flatMap((provider): Withdrawal | [] => {
    const { object, rule } = provider;
    if (!isInEffect(object, before)) return [];
    const next = planned.get(idOfObject(object));
    if (next) return rule.narrows(object, next) || !isInEffect(next, after) ? { ...provider, isRemoved: false } : [];
    // Only trust `provided` if a whole add-on is removed, whose place another tool can take. Otherwise, the entry can
    // name the very manifest that is now deleted.
    const isOfRemoved = provider.isDeclared && !after.some(({ name }) => name === provider.addon);
    const isReplaced = isOfRemoved && provided.includes(capabilities[object.kind]?.(object.metadata.name) ?? "");
    return isReplaced ? [] : { ...provider, isRemoved: true };
  });
}

/** Returns false if the values of a chart turn a provider off. */
export function isInEffect(provider: KubernetesObject, addons: readonly Delivered[]): boolean {
  const { addon, path = [] } = ruleOf(provider)?.enabledBy ?? {};
  const values = addons.find(({ name }) => name === addon)?.values;
  return values === undefined || valueAt(values, [...path]) === true;
}

export function providersOf(addons: readonly Delivered[]): Provider[] {
  return addons.flatMap(({ name, values, objects }) => {
    const { classes, volumeDrivers, reclaimPolicies = classPolicies } = entryOf(name) ?? {};
    const storage = values && volumeDrivers ? Object.keys(reclaimPolicies(values)) : [];
    const ofChart = [
      ...((values && classes?.(values)) ?? []),
      ...storage.map((each): ProvidedClass => ({ kind: "StorageClass", name: each })),
    ];
    return [...objects.flatMap((object) => providerOf(name, object, false)), ...declared(name, ofChart.map(objectOf))];
  });
}

function declared(addon: string, objects: readonly KubernetesObject[]): Provider[] {
  return objects.flatMap((object) => providerOf(addon, object, true));
}

function providerOf(addon: string, given: KubernetesObject, isDeclared: boolean): Provider[] {
  const rule = ruleOf(given);
  const { namespace: _, ...metadata } = given.metadata;
  const object = namespacedKinds.includes(given.kind) ? given : { ...given, metadata };
  return rule ? [{ addon, object, rule, isDeclared }] : [];
}

function objectOf({ kind, name, isDefault, legacyName = name }: ProvidedClass): KubernetesObject {
  const group = rules[kind]?.group;
  const annotations = { [defaultClassAnnotation]: String(isDefault === true), [legacyClassAnnotation]: legacyName };
  return { apiVersion: group ? `${group}/v1` : "v1", kind, metadata: { name, annotations } };
}

/**
 * Returns an add-on's controllers, by API group. It skips add-ons with `dataTypes`, whose objects the data loss guard
 * already lists.
 */
function controllersOf(addon: string): KubernetesObject[] {
  const { definitions = {}, dataTypes } = entryOf(addon) ?? {};
  const byGroup = Map.groupBy(dataTypes ? [] : Object.entries(definitions), ([apiVersion]) => groupOf(apiVersion));
  return [...byGroup].map(([group, versions]) =>
    controllerOf(
      group,
      versions.flatMap(([, { namespaced = [], clusterWide = [] }]) => [...namespaced, ...clusterWide]),
    ),
  );
}

/**
 * Returns the classes, issuers, stores and definitions of a chart outside the catalogue, which declares none itself.
 * The provider lists a release's objects as `{ "IngressClass.<group>/<group>/v1": ["<name>"] }`.
 */
function releasedBy({ resourceNames = {} }: Delivered): KubernetesObject[] {
  return Object.entries(resourceNames).flatMap(([type, places]) => {
    const [kind = ""] = type.split(/[./]/);
    const apiVersion = type.slice(type.indexOf("/") + 1);
    // Only their names are known, which is not enough for a pool or a Gateway.
    if (!/(Class|Issuer|Store|Definition)$/.test(kind)) return [];
    return places.map((place) => {
      const [name = "", namespace] = place.split("/").reverse();
      return { apiVersion, kind, metadata: { name, namespace } };
    });
  });
}
