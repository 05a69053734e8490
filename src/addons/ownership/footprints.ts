/**
 * Lists the Helm releases and objects that a run creates for the first time, so that they can be checked against what
 * other tools have installed. Pure functions.
 */

import { catalogue } from "../../catalogue/index.ts";
import { idOfObject } from "../../operations/observed/gitops-objects.ts";
import { type ChartPlace, chartsOf } from "../../operations/observed/owner-inventory.ts";
import type { AddonPlan, ClusterFacts, DeliveryName, KubernetesObject, PodSecurity } from "../addon.ts";
import { deliveryNamed } from "../delivery/delivery.ts";
import { engineObjectsOf, ownedByGit } from "../delivery/engine-objects.ts";
import { isKeptNamespace, levelLabel, namespacesOf } from "../plan/namespaces.ts";

/** The parts of one add-on that this run creates for the first time. */
export interface Footprint {
  /** The name under which the stack file's `adopt` lists it. */
  name: string;
  /** Path of its settings below `orrery:cluster`, for messages. */
  path: string;
  delivery: DeliveryName;
  release?: PlannedRelease;
  /** The add-on's namespace, which is not among the objects. */
  namespace?: PlannedNamespace;
  objects: KubernetesObject[];
  fromGit?: true;
}

interface PlannedNamespace {
  name: string;
  /** The Pod Security level for all add-ons in the namespace, and the level that this add-on needs. */
  level: PodSecurity;
  needed: PodSecurity;
  isKept: boolean;
}

export interface PlannedRelease extends ChartPlace {
  /** Objects of the chart that are known without rendering it. The main workload comes first. */
  workloads: KubernetesObject[];
  others: KubernetesObject[];
  provides: readonly string[];
}

/** Objects and add-ons in the state. */
export interface StoredObjects {
  /** Outputs of the Helm releases and the Kubernetes objects of add-ons. */
  outputs: readonly Record<string, unknown>[];
  /** Add-ons of the last successful `up`. For an add-on that only Git manages, this is its only trace in the state. */
  addons: readonly string[];
}

/** Input of the ownership check: the new parts, the state, and the settings that allow a takeover. */
export interface Question {
  footprints: readonly Footprint[];
  stored: StoredObjects;
  /** `adopt` and `provided` are the stack file's keys of the same names. */
  adopt: readonly string[];
  provided: readonly string[];
  /** Add-ons that set `existingSecrets` in the stack file. @default none */
  existingSecrets?: readonly string[];
  /** The key `addons` of the stack file. @default none */
  entries?: Readonly<Record<string, unknown>>;
  /** @default false */
  isImport?: boolean;
}

export function objectOf(apiVersion: string, kind: string, name: string, namespace?: string): KubernetesObject {
  return { apiVersion, kind, metadata: namespace === undefined ? { name } : { name, namespace } };
}

export function releaseId({ namespace, name }: Partial<ChartPlace>): string {
  return `${namespace}/${name}`;
}

/** Returns the IDs of the stored objects, and of the Helm releases of all deliveries. */
export function storedIds({ outputs }: StoredObjects): Set<string> {
  const idsOf = (object: KubernetesObject): string[] => [idOfObject(object), ...chartsOf(object).map(releaseId)];
  return new Set(outputs.flatMap((each) => (each.apiVersion ? idsOf(each as KubernetesObject) : releaseId(each))));
}

/** Returns the add-ons with a Helm release or objects that the state does not have, and only these parts. */
export function newFootprints(addons: readonly AddonPlan[], facts: ClusterFacts, stored: StoredObjects): Footprint[] {
  const ids = storedIds(stored);
  // Also look for the object without its namespace, because the API server drops that for a cluster-scoped kind.
  const isNew = (object: KubernetesObject): boolean =>
    !ids.has(idOfObject(object)) && !ids.has(idOfObject({ ...object, metadata: { name: object.metadata.name } }));
  const handed = engineObjectsOf(addons, facts);
  return addons.flatMap((addon) => {
    const { name, namespace, delivery, fromGit } = addon;
    const isLeftToGit = fromGit && stored.addons.includes(name);
    const applied = fromGit
      ? ownedByGit([addon])
      : [...addon.objectsBefore, ...(handed.get(name)?.objects ?? []), ...addon.objects];
    const objects = [
      ...(isLeftToGit ? [] : applied.filter((object) => !deliveryNamed(name).isCreatedByEngine?.(object))),
      ...addon.secrets.map((secret) => objectOf("v1", "Secret", secret.name, secret.namespace)),
    ].filter(isNew);
    const isStored = isLeftToGit || ids.has(releaseId({ name, namespace: namespace.name }));
    const release = isStored ? undefined : releaseOf(addon);
    const hasNewParts = release !== undefined || objects.length > 0;
    // Check the namespace if it is new, or if new parts go into a namespace with `keepNamespace`, because they can need
    // another Pod Security level.
    const isOpen = isNew(objectOf("v1", "Namespace", namespace.name)) || (hasNewParts && addon.keepNamespace);
    const place = isOpen ? namespaceOf(addon, addons) : undefined;
    if (!hasNewParts && !place) return [];
    return { name, path: `addons.${name}`, delivery, fromGit, release, namespace: place, objects };
  });
}

function namespaceOf({ namespace }: AddonPlan, addons: readonly AddonPlan[]): PlannedNamespace | undefined {
  const { name, podSecurity: needed } = namespace;
  const level = namespacesOf(addons).find((each) => each.name === name)?.labels[levelLabel];
  return needed && level && { name, level, needed, isKept: isKeptNamespace(name, addons) };
}

function releaseOf({ name, namespace, chart, workloads, provides }: AddonPlan): PlannedRelease | undefined {
  const classes = (prefix: string, apiVersion: string, kind: string): KubernetesObject[] =>
    provides.flatMap((each) => (each.startsWith(prefix) ? objectOf(apiVersion, kind, each.slice(prefix.length)) : []));
  return (
    chart && {
      ...{ name, namespace: namespace.name, chart: chart.name, version: chart.version, provides },
      workloads: workloads.map((each) => objectOf("apps/v1", each.kind, each.name, each.namespace ?? namespace.name)),
      others: [
        ...classes("storage-class:", "storage.k8s.io/v1", "StorageClass"),
        ...classes("ingress-class:", "networking.k8s.io/v1", "IngressClass"),
        ...catalogue().flatMap(({ mainObject: main, ...addon }) => {
          if (addon.name !== name || !main) return [];
          return addon.movable ? objectOf(main.apiVersion, main.kind, main.metadata.name, namespace.name) : main;
        }),
      ],
    }
  );
}
