/** Finds the bound PVCs that Kubernetes deletes together with an object. */
import { valueAt } from "../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import { isClaimOfSet, withOwners } from "../../charts/losses.ts";
import { idOf } from "../../charts/manifest.ts";
import { listObjects } from "../../clients/kubectl.ts";
import { LiveCluster } from "../../clients/live-cluster.ts";
import { isOfRelease, originOf } from "../../observed/origin.ts";
import { deletedObjects, isContainedIn, isRelease, labelOf, readResourceObject, uidOf } from "./resource-objects.ts";

export interface Deletion {
  live: KubernetesObject;
  /** Whether the objects that it owns stay. A namespace and a CRD still delete their contents. */
  isOrphaning: boolean;
}

/** A bound PVC, and its direct and indirect owners. */
interface OwnedClaim {
  claim: KubernetesObject;
  owners: readonly KubernetesObject[];
}

interface Reference {
  apiVersion: string;
  kind: string;
  name: string;
  uid?: string;
}

/**
 * Returns whether Kubernetes deletes a PVC after these deletions. The garbage collector keeps an object for as long as
 * one of its owners exists. The PVC of a pod is an ephemeral volume, which has no data to keep.
 * Source: kubernetes.io/docs/concepts/architecture/garbage-collection.
 */
function isDeletedBy({ claim, owners }: OwnedClaim, deletions: readonly Deletion[]): boolean {
  const deletionOf = (object: KubernetesObject): Deletion | undefined =>
    deletions.find(({ live }) => idOf(live) === idOf(object) && uidOf(live) === uidOf(object));
  const isDeleted = (object: KubernetesObject, below: readonly KubernetesObject[]): boolean => {
    if (deletionOf(object) || deletions.some(({ live }) => isContainedIn(object, live))) return true;
    const references = (valueAt(object.metadata, ["ownerReferences"]) ?? []) as Reference[];
    if (below.includes(object) || references.some(({ kind }) => kind === "Pod")) return false;
    const direct = owners.filter((owner) => references.some((reference) => refersTo(reference, owner)));
    const cascades = (owner: KubernetesObject): boolean =>
      !deletionOf(owner)?.isOrphaning && isDeleted(owner, [...below, object]);
    return direct.length > 0 && direct.every(cascades);
  };
  const takesClaim = ({ live, isOrphaning }: Deletion): boolean =>
    live.kind === "PersistentVolume"
      ? valueAt(claim.spec, ["volumeName"]) === live.metadata.name
      : // The controller only adds its owner reference after a while.
        !isOrphaning && isClaimOfSet(claim.metadata, live);
  return deletions.some(takesClaim) || isDeleted(claim, []);
}

function refersTo({ apiVersion, kind, name, uid }: Reference, owner: KubernetesObject): boolean {
  const isNamed = idOf({ apiVersion, kind, metadata: { name } }) === idOf(owner, "");
  return isNamed && (uid === undefined || uid === uidOf(owner));
}

/**
 * Returns the bound PVCs that the deletion of a resource deletes. If there are none, it adds its objects to `earlier`.
 * @param object as in the outputs of the resource, so that it has no namespace if its kind has none
 * @param earlier earlier deletions of this run in the same cluster, because a PVC can have two owners that both go
 * @param uid skips an object with another UID. @default any
 * @throws Error with the output of kubectl
 */
export async function deletedClaims(
  kubeconfig: KubeconfigText,
  object: KubernetesObject,
  { isOrphaning, earlier, uid }: { isOrphaning: boolean; earlier: Deletion[]; uid?: unknown },
): Promise<KubernetesObject[]> {
  // Owners and dependents share a namespace, so only search there. Search all namespaces for a cluster-scoped object,
  // and for a Helm release, which can have objects anywhere.
  const { namespace, name } = object.metadata;
  const scope = object.kind === "Namespace" && object.apiVersion === "v1" ? name : !isRelease(object) && namespace;
  const purpose = `cannot check which data would be lost with ${labelOf(object)}`;
  const where = scope ? ["--namespace", scope] : ["--all-namespaces"];
  const { kubectl } = LiveCluster.at(kubeconfig);
  const all = await explained(purpose, listObjects<KubernetesObject>(kubectl, "persistentvolumeclaims", ...where));
  // Skip PVCs that the user has already deleted, and that only remain because a pod uses them.
  const claims = all.filter(
    (claim) => valueAt(claim, ["status", "phase"]) === "Bound" && !valueAt(claim.metadata, ["deletionTimestamp"]),
  );
  const live = claims.length > 0 ? await readResourceObject(kubeconfig, object) : undefined;
  if (!live || (uid !== undefined && uid !== uidOf(live))) return [];

  const owned = claims.filter(({ metadata }) => valueAt(metadata, ["ownerReferences", 0]));
  const [chains, objects] = await Promise.all([withOwners(kubeconfig, owned), deletedObjects(kubeconfig, live)]);
  const labeled = isRelease(live) ? [...claims, ...chains.flat()].filter((each) => isAddedTo(live, each)) : [];
  const deletions = [...objects, ...labeled].map((each) => ({ live: each, isOrphaning }));
  const lost = claims.filter((claim) => {
    const withChain = { claim, owners: chains[owned.indexOf(claim)] ?? [] };
    return isDeletedBy(withChain, [...earlier, ...deletions]) && !isDeletedBy(withChain, earlier);
  });
  if (lost.length === 0) earlier.push(...deletions);
  return lost;
}

/** Returns whether Helm's labels and annotations assign an object to a release whose newest manifest lacks it. */
function isAddedTo(release: KubernetesObject, object: KubernetesObject): boolean {
  const isListed = (release.items as KubernetesObject[]).some((each) => idOf(each, "") === idOf(object, ""));
  const isKept = object.metadata.annotations?.["helm.sh/resource-policy"] === "keep";
  return !isListed && !isKept && isOfRelease(originOf(object), release.metadata);
}
