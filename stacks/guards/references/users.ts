/** Finds the live objects that depend on what a change takes away. Pure functions. */
import { canMatch } from "../../../catalogue/addons/cilium/announcing-nodes.ts";
import { hasSameValues } from "../../../catalogue/delivery/stored-inputs.ts";
import { applicationOf, isRendered } from "../../../catalogue/ownership/owners.ts";
import { userTools } from "../../../catalogue/ownership/user-objects.ts";
import { builtInNamespaces } from "../../../catalogue/plan/own-addons.ts";
import { entryOf } from "../../../catalogue/versions/upgrade-rules.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { isProvider } from "../../../model/field-managers.ts";
import { selects } from "../../../operations/clients/label-selector.ts";
import { idOfObject } from "../../../operations/observed/gitops-objects.ts";
import { type LiveObject, managersOf } from "../../../operations/observed/owner-inventory.ts";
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

/** Controllers create these for an object that is itself checked. */
const derivedKinds: Record<string, RegExp> = {
  Pod: /^(ReplicaSet|StatefulSet|DaemonSet)$/,
  Certificate: /^(Ingress|Gateway|ListenerSet)$/,
  ExternalSecret: /^ClusterExternalSecret$/,
};

export function typesFor(withdrawals: readonly Withdrawal[]): string[] {
  return withdrawals.flatMap(({ object, rule }) => [...rule.typesFor(object), ...typesOfProvider(object)]);
}

/** Returns the Helm releases that the withdrawn objects belong to in the cluster. */
export function releasesOwning(withdrawals: readonly Withdrawal[], live: Live): string[] {
  const ids = new Set(withdrawals.map(({ object }) => idOfObject(object)));
  const found = [...live.values()].flat().filter((each) => ids.has(idOfObject(each)));
  return found.flatMap(({ metadata }) => metadata.annotations?.["meta.helm.sh/release-name"] ?? []);
}

export function usersOf(withdrawal: Withdrawal, change: PlatformChange, live: Live): User[] {
  const { object: provider, rule, isDeclared } = withdrawal;
  const kinds = [provider.kind, ...(rule.alternatives ?? [])];
  const ofKind = (addons: readonly Delivered[]): KubernetesObject[] =>
    providersOf(addons).flatMap(({ object }) => (kinds.includes(object.kind) ? object : []));
  const existing = typesOfProvider(provider).flatMap((type) => live.get(type) ?? []);
  // What is already gone or narrowed, as after an interrupted run, takes nothing from anyone.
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
  const fateOf = fates(change);

  return rule
    .typesFor(provider)
    .flatMap((type) => live.get(type) ?? [])
    .flatMap((found): User | [] => {
      if (isDerived(found) || (provider.kind === "Controller" && !isOfUser(found, withdrawal, change))) return [];
      const fate = fateOf(found);
      const loss =
        fate && rule.lossOf(fate.object, provider, remainder) && rule.lossOf(fate.object, current, remainder);
      return loss ? { ...loss, ...fate } : [];
    });
}

/** Returns a function that predicts an object after the change; undefined if it goes away. */
export function fates(change: PlatformChange): (object: LiveObject) => Pick<User, "object" | "mayChange"> | undefined {
  const { before, after, cluster, stored } = change;
  const objectsOf = (addons: readonly Delivered[]): KubernetesObject[] => [
    ...addons.flatMap(({ objects }) => objects),
    ...providersOf(addons).map(({ object }) => object),
  ];
  const planned = new Map(objectsOf(after).map((object) => [idOfObject(object), object]));
  const earlier = new Map(objectsOf(before).map((object) => [idOfObject(object), object]));
  const isLeaving = (id: string): boolean => earlier.has(id) && !planned.has(id);
  const isIn = (addons: readonly Delivered[], addon?: string): boolean => addons.some(({ name }) => name === addon);
  const isEdited = (id: string): boolean =>
    earlier.has(id) && planned.has(id) && !hasSameValues(earlier.get(id)?.spec, planned.get(id)?.spec);
  // An operator updates its objects after their owner, which is a manifest or can be part of the chart beside them.
  const followsOwner = (object: LiveObject): boolean => {
    const { namespace = "", ownerReferences = [] } = object.metadata;
    if (ownerReferences.length === 0 || gatewayOf(object)) return false;
    const neighbors = builtInNamespaces.includes(namespace)
      ? []
      : before.filter((each) => each.namespace === namespace);
    return (
      ownersOf(object).some(isEdited) || neighbors.some(({ name }) => !isIn(after, name) || change.hasNewChart(name))
    );
  };

  return (object) => {
    const id = idOfObject(object);
    const next = planned.get(id);
    if (next) return { object: { ...next, status: object.status }, mayChange: false };
    if (earlier.has(id) || stored?.ofOrrery.has(id) || ownersOf(object).some(isLeaving)) return undefined;
    const addon = addonOf(object, cluster);
    if (isIn(after, addon)) return { object, mayChange: change.hasNewChart(addon ?? "") };
    if (isIn(before, addon) || isRendered(object)) return undefined;
    return {
      object: withPlannedRequest(object, planned),
      mayChange: stored?.ofProgram.has(id) || followsOwner(object),
    };
  };
}

function isDerived({ kind, metadata }: LiveObject): boolean {
  return (metadata.ownerReferences ?? []).some((owner) => derivedKinds[kind]?.test(owner.kind));
}

/** Controllers leave many objects of their own. Those in the add-on's namespace are left to the guard of that namespace. */
function isOfUser(object: LiveObject, { addon }: Withdrawal, { before }: PlatformChange): boolean {
  const { namespace, ownerReferences = [] } = object.metadata;
  const own = before.find(({ name }) => name === addon)?.namespace ?? entryOf(addon)?.namespace.name;
  const managers = managersOf(object);
  const isByTool = managers.length === 0 || managers.some((each) => userTools.includes(each) || isProvider(each));
  return isByTool && ownerReferences.length === 0 && namespace !== own;
}

/** Returns the Helm release, Application or Kustomization that has applied an object, by the name that an add-on would have. */
function addonOf(object: LiveObject, cluster: string | undefined): string | undefined {
  const { annotations = {}, labels = {} } = object.metadata;
  const application = applicationOf(object)?.replace(cluster ? `${cluster}-` : "", "");
  const kustomization = labels["kustomize.toolkit.fluxcd.io/name"]?.match(/^(.+)-(objects|before)$/)?.[1];
  return annotations["meta.helm.sh/release-name"] ?? application ?? kustomization;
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
