/**
 * Finds the live objects ("users") that depend on something that a change removes or restricts (a "withdrawal"), such
 * as the PVCs of a StorageClass. The object that they depend on is their "provider". Pure functions.
 */

import { hasSameValues } from "../../../addons/delivery/stored-inputs.ts";
import { builtInNamespaces } from "../../../addons/plan/own-addons.ts";
import { entryOf } from "../../../addons/versions/upgrade-rules.ts";
import { canMatch } from "../../../catalogue/cilium/announcing-nodes.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { engineTypes } from "../../../operations/clients/custom-objects.ts";
import { selects } from "../../../operations/clients/label-selector.ts";
import { idOfObject } from "../../../operations/observed/gitops-objects.ts";
import { isOfAddon, originOf } from "../../../operations/observed/origin.ts";
import type { LiveObject } from "../../../operations/observed/owner-inventory.ts";
import { gatewayOf, withPlannedRequest } from "../../../operations/references/gateway-services.ts";
import type { Live } from "../../../operations/references/read.ts";
import type { Loss } from "../../../operations/references/rule.ts";
import { typesOfProvider } from "../../../operations/references/rules.ts";
import type { Delivered, PlatformChange } from "./deliveries.ts";
import { isInEffect, providersOf, type Withdrawal } from "./withdrawals.ts";

export interface User extends Loss {
  object: KubernetesObject;
  /** True if the same run can change the object in a way that the plan does not show. */
  mayChange: boolean;
}

type Fate = Pick<User, "object" | "mayChange">;

/** Kinds that follow an edit of their owner, with the kinds of those owners. */
const derivedKinds: Record<string, RegExp> = {
  Pod: /^(ReplicaSet|StatefulSet|DaemonSet)$/,
  ReplicaSet: /^(Deployment|Rollout)$/,
  Certificate: /^(Ingress|Gateway|ListenerSet)$/,
  ExternalSecret: /^ClusterExternalSecret$/,
};

/** Argo CD's Applications show which objects come from the rendered files. */
export const applicationType: string = engineTypes.argocd;

export function typesFor(withdrawals: readonly Withdrawal[]): string[] {
  const types = withdrawals.flatMap(({ object, rule }) => [...rule.typesFor(object), ...typesOfProvider(object)]);
  return [...types, applicationType];
}

/** Returns the Helm releases that the withdrawn objects belong to in the cluster. */
export function releasesOwning(withdrawals: readonly Withdrawal[], live: Live): string[] {
  const ids = new Set(withdrawals.map(({ object }) => idOfObject(object)));
  const found = [...live.values()].flat().filter((each) => ids.has(idOfObject(each)));
  return found.flatMap((each) => originOf(each).release?.name ?? []);
}

/** Returns the live objects that a withdrawal breaks, unless the same change deletes them or leaves an alternative. */
export function usersOf(withdrawal: Withdrawal, change: PlatformChange, live: Live): User[] {
  const { object: provider, rule, isDeclared } = withdrawal;
  const kinds = [provider.kind, ...(rule.alternatives ?? [])];
  const ofKind = (addons: readonly Delivered[]): KubernetesObject[] =>
    providersOf(addons).flatMap(({ object }) => (kinds.includes(object.kind) ? object : []));
  const existing = typesOfProvider(provider).flatMap((type) => live.get(type) ?? []);
  // If the object is already gone or narrowed, as after an interrupted run, the change breaks nothing further.
  const current = isDeclared ? provider : existing.find((each) => idOfObject(each) === idOfObject(provider));
  if (!current) return [];
  const planned = ofKind(change.after);
  const replaced = new Set([...ofKind(change.before), ...planned].map(idOfObject));
  const left = [...planned, ...existing.filter((each) => !replaced.has(idOfObject(each)))];
  const providers = left.filter((each) => isInEffect(each, change.after));
  const hasNodeWith = (matchLabels: Record<string, string>): boolean =>
    Object.keys(matchLabels).length === 0 ||
    change.nodes.some((node) => canMatch(node, matchLabels)) ||
    (live.get("nodes") ?? []).some(({ metadata }) => selects({ matchLabels }, metadata.labels ?? {}));
  const remainder = { providers, namespaces: live.get("namespaces") ?? [], hasNodeWith };
  const fateOf = fates(change, live);
  const lossOf = (object: KubernetesObject): Loss | undefined =>
    rule.lossOf(object, provider, remainder) && rule.lossOf(object, current, remainder);
  const examined = byId(rule.typesFor(provider).flatMap((type) => live.get(type) ?? []));
  // Check the owner instead of an object that is derived from it. For example, admission adds a default class to a pod,
  // which the next pod from the same template wouldn't get.
  const isLeftToOwner = (object: LiveObject): boolean =>
    ownersOf(object)
      .flatMap((id) => examined.get(id) ?? [])
      .some((owner) => derivedKinds[object.kind]?.test(owner.kind) && (object.kind === "Pod" || lossOf(owner)));

  return [...examined.values()].flatMap((found): User | [] => {
    if (isLeftToOwner(found) || (provider.kind === "Controller" && !isOfUser(found, withdrawal, change))) return [];
    const fate = fateOf(found);
    const loss = fate && lossOf(fate.object);
    return loss ? { ...loss, ...fate } : [];
  });
}

/** Returns a function that predicts an object after the change; undefined if it goes away. */
export function fates(change: PlatformChange, live: Live): (object: LiveObject) => Fate | undefined {
  const { before, after, cluster, stored } = change;
  const objectsOf = (addons: readonly Delivered[]): KubernetesObject[] => [
    ...addons.flatMap(({ objects }) => objects).map(asStored),
    ...providersOf(addons).map(({ object }) => object),
  ];
  const planned = byId(objectsOf(after));
  const earlier = byId(objectsOf(before));
  const existing = byId([...live.values()].flat());
  const isLeaving = (id: string): boolean => earlier.has(id) && !planned.has(id);
  const mayEdit = ({ name }: Delivered): boolean =>
    !after.some((each) => each.name === name) || change.hasNewChart(name);
  const isEdited = (id: string): boolean =>
    earlier.has(id) && planned.has(id) && !hasSameValues(earlier.get(id)?.spec, planned.get(id)?.spec);
  // An operator updates its objects when their owner changes. That owner is either a manifest, or may be part of a
  // chart in the same namespace.
  const followsOwner = (object: LiveObject): boolean => {
    const { namespace = "", ownerReferences = [] } = object.metadata;
    if (ownerReferences.length === 0 || gatewayOf(object)) return false;
    const neighbors = builtInNamespaces.includes(namespace)
      ? []
      : before.filter((each) => each.namespace === namespace);
    return ownersOf(object).some(isEdited) || neighbors.some(mayEdit);
  };

  const ownFateOf = (object: LiveObject): Fate | undefined => {
    const id = idOfObject(object);
    const next = planned.get(id);
    if (next) return { object: { ...next, status: object.status }, mayChange: false };
    if (earlier.has(id) || stored?.ofOrrery.has(id) || ownersOf(object).some(isLeaving)) return undefined;
    const origin = originOf(object, live.get(applicationType));
    const addon = after.find((each) => isOfAddon(origin, each, cluster));
    if (addon) return { object, mayChange: change.hasNewChart(addon.name) };
    if (origin.kind === "orrery" || before.some((each) => isOfAddon(origin, each, cluster))) return undefined;
    return {
      object: withPlannedRequest(object, planned),
      mayChange: stored?.ofProgram.has(id) || followsOwner(object),
    };
  };

  return (object) => {
    const owners = ownersOf(object).flatMap((id) => existing.get(id) ?? []);
    const all = [object, ...owners].map(ownFateOf);
    const [fate] = all;
    return fate && !all.includes(undefined) ? { ...fate, mayChange: all.some((each) => each?.mayChange) } : undefined;
  };
}

function byId<T extends KubernetesObject>(objects: readonly T[]): Map<string, T> {
  return new Map(objects.map((object) => [idOfObject(object), object]));
}

/**
 * Returns an object as the API server stores it. A custom add-on also sets its namespace on these cluster-scoped kinds,
 * and the API server drops it.
 */
function asStored(object: KubernetesObject): KubernetesObject {
  const isClusterWide = ["ClusterExternalSecret", "ClusterPushSecret"].includes(object.kind);
  return isClusterWide ? { ...object, metadata: { ...object.metadata, namespace: undefined } } : object;
}

/**
 * Returns whether a user created the object. Controllers create many objects themselves, and the guard against deleting
 * the add-on's namespace already covers the objects in it.
 */
function isOfUser(object: LiveObject, { addon }: Withdrawal, { before }: PlatformChange): boolean {
  const own = before.find(({ name }) => name === addon)?.namespace ?? entryOf(addon)?.namespace.name;
  const { kind, isDerived } = originOf(object);
  return kind !== "controller" && !isDerived && object.metadata.namespace !== own;
}

/** Returns the IDs of the objects with which an object is deleted. */
function ownersOf(object: LiveObject): string[] {
  const { namespace, ownerReferences = [] } = object.metadata;
  const owners = ownerReferences.flatMap(({ name, ...type }) =>
    [namespace, undefined].map((place) =>
      idOfObject({ apiVersion: "", ...type, metadata: { name, namespace: place } }),
    ),
  );
  return [...owners, gatewayOf(object)];
}
