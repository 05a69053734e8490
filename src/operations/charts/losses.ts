/** Finds the volumes and custom resources that are lost when a chart's objects are deleted or scaled down. */
import { valueAt } from "../../config/schema-tree.ts";
import { groupOf, type KubernetesObject } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { readNames } from "../clients/persistent-volumes.ts";
import { readVolumes, type Volume } from "../observed/storage/claimed-volumes.ts";
import type { Transition } from "./compare.ts";
import { readLive } from "./dry-run.ts";
import { idOf, isBuiltIn, isDefinition } from "./manifest.ts";

export interface Loss {
  object: KubernetesObject;
  /** False for a StatefulSet that only gets fewer replicas. */
  isDeleted: boolean;
  volumes: Volume[];
  /** Names of the custom resources of a deleted definition. */
  instances: string[];
}

const purpose = "cannot check which data would be lost";

/**
 * Returns the volumes and custom resources that a change deletes. Only queries the cluster if there can be any.
 * @throws Error with the output of kubectl
 */
export async function lossesOf(kubeconfig: KubeconfigText, transitions: readonly Transition[]): Promise<Loss[]> {
  const risks = transitions.flatMap(({ live, result }) =>
    live && (result ? dropsClaims(live, result) : canHaveData(live)) ? { live, result } : [],
  );
  if (risks.length === 0) return [];
  const bound = (await readVolumes(kubeconfig, purpose)).filter(({ isBound }) => isBound);
  const owned = bound.filter(
    ({ owner, claim }) =>
      owner && risks.some(({ live }) => (live.metadata.namespace ?? claim.namespace) === claim.namespace),
  );
  const owners = await withOwners(kubeconfig, owned.map(claimOf));
  const losses = risks.map(async ({ live, result }): Promise<Loss> => {
    const isOwned = (volume: Volume): boolean =>
      owners[owned.indexOf(volume)]?.some((owner) => idOf(owner) === idOf(live)) === true;
    const volumes = bound.filter((volume) => isLostWith(volume, live, result) || (!result && isOwned(volume)));
    const names = isDefinition(live) ? await readNames(kubeconfig, purpose, live.metadata.name) : [];
    // Omit the chart's own custom resources from the CRD's instances, because each of them is checked separately.
    const own = risks
      .filter((each) => each.live.kind === valueAt(live.spec, ["names", "kind"]))
      .map(({ live: { metadata } }) => [metadata.namespace, metadata.name].filter(Boolean).join("/"));
    return { object: live, isDeleted: !result, volumes, instances: names.filter((name) => !own.includes(name)) };
  });
  return (await Promise.all(losses)).filter(({ volumes, instances }) => volumes.length + instances.length > 0);
}

/** Returns the objects whose deletion or scale-down may lose data, judged from the manifests without the cluster. */
export function possibleLosses(previous: readonly KubernetesObject[], wanted: readonly KubernetesObject[]): Loss[] {
  const hasData = (object: KubernetesObject): boolean => {
    if (object.kind === "StatefulSet") return deletesClaims(object, "whenDeleted");
    if (isBuiltIn(object)) return canHaveData(object);
    return requestsStorage(object);
  };
  return previous.flatMap((object) => {
    const result = wanted.find((each) => idOf(each) === idOf(object));
    const isLost = result ? dropsClaims(object, result) : hasData(object);
    return isLost ? { object, isDeleted: !result, volumes: [], instances: [] } : [];
  });
}

/**
 * Guesses from its name whether a PVC without an owner is deleted with a custom resource, such as a database. The
 * Prometheus Operator is excluded, because it does not delete such PVCs.
 */
function isDatabaseOf({ name }: Volume["claim"], object: KubernetesObject): boolean {
  const isNamed = `-${name}-`.includes(`-${object.metadata.name}-`);
  return isNamed && requestsStorage(object) && groupOf(object.apiVersion) !== "monitoring.coreos.com";
}

export function requestsStorage(object: KubernetesObject): boolean {
  return /"(storage|persistence|volume|volumeClaimTemplates?)":/.test(JSON.stringify(object.spec ?? {}));
}

function claimOf({ claim }: Volume): KubernetesObject {
  return { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: claim };
}

/**
 * Returns each live object together with its direct and indirect owners, whose deletion would delete it too. Pods do
 * not count as owners, because a PVC that a pod owns is an ephemeral volume.
 */
export async function withOwners(
  kubeconfig: KubeconfigText,
  objects: readonly KubernetesObject[],
): Promise<KubernetesObject[][]> {
  const chains = objects.map((): KubernetesObject[] => []);
  for (let open = objects.map((object) => [object]); open.flat().length > 0;) {
    const liveOf = await readLive(kubeconfig, open.flat());
    open = chains.map((chain, index) => {
      const found = (open[index] ?? []).flatMap((object) => liveOf(object) ?? []);
      const added = found.filter((object) => !chain.some((known) => idOf(known) === idOf(object)));
      chain.push(...added);
      return added.flatMap(ownersOf).filter(({ kind }) => kind !== "Pod");
    });
  }
  return chains;
}

function ownersOf({ metadata }: KubernetesObject): KubernetesObject[] {
  const owners = (valueAt(metadata, ["ownerReferences"]) ?? []) as Record<"apiVersion" | "kind" | "name", string>[];
  const { namespace } = metadata;
  return owners.map(({ apiVersion, kind, name }) => ({ apiVersion, kind, metadata: { name, namespace } }));
}

export function canHaveData(object: KubernetesObject): boolean {
  return !isBuiltIn(object) || isDefinition(object) || /^(PersistentVolume|Namespace|StatefulSet)/.test(object.kind);
}

function deletesClaims({ spec }: KubernetesObject, when: "whenDeleted" | "whenScaled"): boolean {
  const hasClaims = valueAt(spec, ["volumeClaimTemplates", 0]) !== undefined;
  return hasClaims && valueAt(spec, ["persistentVolumeClaimRetentionPolicy", when]) === "Delete";
}

function replicasOf({ spec }: KubernetesObject): number {
  return Number(valueAt(spec, ["replicas"]) ?? 1);
}

function firstOrdinalOf({ spec }: KubernetesObject): number {
  return Number(valueAt(spec, ["ordinals", "start"]) ?? 0);
}

function endOf(set: KubernetesObject): number {
  return firstOrdinalOf(set) + replicasOf(set);
}

function dropsClaims(live: KubernetesObject, result: KubernetesObject): boolean {
  const hasFewer = endOf(result) < endOf(live) || firstOrdinalOf(result) > firstOrdinalOf(live);
  return live.kind === "StatefulSet" && deletesClaims(result, "whenScaled") && hasFewer;
}

/** Returns whether a StatefulSet deletes a PVC when it is deleted, or with `result` when it is scaled down. */
export function isClaimOfSet(
  claim: { name: string; namespace?: string },
  live: KubernetesObject,
  result?: KubernetesObject,
): boolean {
  const { kind, metadata, spec } = live;
  if (kind !== "StatefulSet" || claim.namespace !== metadata.namespace) return false;
  const [, prefix, digits] = /^(.*)-(\d+)$/.exec(claim.name) ?? [];
  const templates = (valueAt(spec, ["volumeClaimTemplates"]) ?? []) as KubernetesObject[];
  if (!templates.some((template) => prefix === `${template.metadata.name}-${metadata.name}`)) return false;
  if (!result) return deletesClaims(live, "whenDeleted");
  return Number(digits) < firstOrdinalOf(result) || Number(digits) >= endOf(result);
}

function isLostWith({ claim, owner }: Volume, live: KubernetesObject, result: KubernetesObject | undefined): boolean {
  const { apiVersion, kind, metadata, spec } = live;
  if (kind === "Namespace") return groupOf(apiVersion) === "" && claim.namespace === metadata.name;
  const place = kind === "PersistentVolume" ? valueAt(spec, ["claimRef"]) : metadata;
  if (claim.namespace !== valueAt(place, ["namespace"])) return false;
  // Some operators delete the claims of a database themselves, so these have no owner.
  if (!isBuiltIn(live) && kind !== "StatefulSet") return !owner && isDatabaseOf(claim, live);
  if (kind.startsWith("PersistentVolume")) return claim.name === valueAt(place, ["name"]);
  return isClaimOfSet(claim, live, result);
}
