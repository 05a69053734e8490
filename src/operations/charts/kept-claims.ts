/**
 * Keeps a chart upgrade that could not be checked from deleting PVCs, by annotating them for Helm or Argo CD.
 * Source: github.com/helm/helm, v3.20.2: pkg/kube/client.go (an upgrade reads the policy from the live object);
 * argo-cd.readthedocs.io/en/stable/user-guide/sync-options.
 */
import { valueAt } from "../../config/schema-tree.ts";
import { groupOf, type KubernetesObject } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { type Kubectl, listObjects } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { ClaimObject } from "../clients/objects.ts";
import { patchObject } from "../clients/write-objects.ts";
import { isOfRelease, originOf } from "../observed/origin.ts";
import { keptInUpgrades } from "../observed/storage/claimed-volumes.ts";
import { withOwners } from "./losses.ts";
import { idOf, isBuiltIn } from "./manifest.ts";

const helmPolicy = "helm.sh/resource-policy";
const argoOptions = "argocd.argoproj.io/sync-options";

export interface ReleaseOwner {
  name: string;
  namespace: string;
  /** Name of its Argo CD Application. @default Helm applies the chart, and not Argo CD */
  application?: string;
}

/** Returns whether an upgrade leaves an object that the chart no longer contains. */
export function isKeptBy({ application }: ReleaseOwner, object: KubernetesObject): boolean {
  const { annotations = {} } = object.metadata;
  if (!application) return annotations[helmPolicy] === "keep";
  const isUntracked = object.kind === "CustomResourceDefinition" && !originOf(object).application;
  return isUntracked || /\bPrune=(false|confirm)\b/.test(annotations[argoOptions] ?? "");
}

function isPartOf(release: ReleaseOwner, object: KubernetesObject): boolean {
  const origin = originOf(object);
  return release.application ? origin.application === release.application : isOfRelease(origin, release);
}

/**
 * Annotates objects of these releases so that Helm or Argo CD does not delete them. This covers every object whose
 * deletion would delete a bound PVC: the PVC itself, its namespace, its owners, and the CRDs of those owners.
 * @throws Error with the output of kubectl
 */
export async function keepClaims(kubeconfig: KubeconfigText, releases: readonly ReleaseOwner[]): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  const all = await listed<ClaimObject & KubernetesObject>(kubectl, "persistentvolumeclaims", "--all-namespaces");
  const claims = all.filter(({ status }) => status?.phase === "Bound");
  const namespaces = claims.length > 0 ? await listed(kubectl, "namespaces") : [];
  const used = namespaces.filter(({ metadata: { name } }) =>
    claims.some(({ metadata }) => metadata.namespace === name),
  );
  const owned = claims.filter(({ metadata }) => metadata.ownerReferences?.length);
  const owners = (await withOwners(kubeconfig, owned)).flat();
  const objects = [...claims, ...used, ...owners, ...(await definitionsOf(kubectl, owners))];
  for (const object of new Map(objects.map((each) => [idOf(each), each])).values()) {
    const release = releases.find((each) => isPartOf(each, object));
    if (release && !isKeptBy(release, object)) await keepObject(kubeconfig, release, object);
  }
}

/** Annotates a live object, so that no upgrade of its release deletes it. @throws Error with the output of kubectl */
export async function keepObject(
  kubeconfig: KubeconfigText,
  release: ReleaseOwner,
  object: KubernetesObject,
): Promise<void> {
  const options = [object.metadata.annotations?.[argoOptions], "Prune=false"].filter(Boolean).join(",");
  const annotations = release.application
    ? { [argoOptions]: options }
    : { [helmPolicy]: "keep", [keptInUpgrades]: "true" };
  const type = [object.kind.toLowerCase(), groupOf(object.apiVersion)].filter(Boolean).join(".");
  await patchObject(LiveCluster.at(kubeconfig).kubectl, { ...object.metadata, type }, { metadata: { annotations } });
}

function listed<T = KubernetesObject>(kubectl: Kubectl, ...args: string[]): Promise<T[]> {
  return explained("cannot protect the claims", listObjects<T>(kubectl, ...args));
}

async function definitionsOf(kubectl: Kubectl, objects: readonly KubernetesObject[]): Promise<KubernetesObject[]> {
  if (objects.every(isBuiltIn)) return [];
  const all = await listed(kubectl, "customresourcedefinitions");
  return all.filter(({ spec }) =>
    objects.some(
      ({ apiVersion, kind }) =>
        valueAt(spec, ["group"]) === groupOf(apiVersion) && valueAt(spec, ["names", "kind"]) === kind,
    ),
  );
}
