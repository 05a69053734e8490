/** Reads and changes the objects by which Argo CD, Flux and Sveltos install an add-on. */

import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import type { ReleasePlace } from "../../../operations/addons/helm-records.ts";
import { engineTypes } from "../../../operations/clients/custom-objects.ts";
import { failedWith } from "../../../operations/clients/errors.ts";
import { listType } from "../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import type { NamespacedObject } from "../../../operations/clients/objects.ts";
import { patchObject } from "../../../operations/clients/write-objects.ts";

export interface ObjectPlace {
  name: string;
  namespace: string;
}

/**
 * Adds a finalizer to an Application and keeps the others, which Argo CD adds for a chart's jobs that run at its removal.
 */
export async function addFinalizer(
  application: ObjectPlace,
  finalizer: string,
  kubeconfig: KubeconfigText,
): Promise<void> {
  const { name, namespace } = application;
  const { kubectl } = LiveCluster.at(kubeconfig);
  const applications = await explained(
    `cannot read the Application ${name}`,
    listType<NamespacedObject>(kubectl, engineTypes.argocd),
  );
  const live = applications.find(({ metadata }) => metadata.name === name && metadata.namespace === namespace);
  const finalizers = [...new Set([...(live?.metadata.finalizers ?? []), finalizer])];
  await patchObject(kubectl, { type: engineTypes.argocd, name, namespace }, { metadata: { finalizers } });
}

/** Removes all finalizers of an Application, so that deleting it keeps its resources. */
export async function removeFinalizers({ name, namespace }: ObjectPlace, kubeconfig: KubeconfigText): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  await patchObject(kubectl, { type: engineTypes.argocd, name, namespace }, { metadata: { finalizers: null } });
}

/** Sets the automatic synchronization of an Application. @param automated null stops it */
export async function setAutomated(
  application: ObjectPlace,
  automated: object | null,
  kubeconfig: KubeconfigText,
): Promise<void> {
  const change = { spec: { syncPolicy: { automated } } };
  await patchObject(LiveCluster.at(kubeconfig).kubectl, { type: engineTypes.argocd, ...application }, change);
}

/** Suspends a HelmRelease, so that deleting it does not uninstall the chart, or resumes it. */
export async function suspendRelease(
  release: ObjectPlace,
  kubeconfig: KubeconfigText,
  suspended: boolean,
): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  await patchObject(kubectl, { type: engineTypes.flux, ...release }, { spec: { suspend: suspended || null } });
}

/**
 * Returns whether the HelmRelease is suspended. Users and restores suspend it so that their changes are not reverted.
 */
export async function isSuspended({ kubeconfig, name, namespace }: ReleasePlace): Promise<boolean> {
  const releases = await explained(
    "cannot read the HelmReleases",
    listType<{ spec: Record<string, unknown> }>(LiveCluster.at(kubeconfig).kubectl, engineTypes.flux),
  );
  return releases.some(({ spec }) => spec.suspend && spec.releaseName === name && spec.targetNamespace === namespace);
}

/** Deletes the HelmChart that Flux has created for a HelmRelease. Flux leaves that of a suspended one behind. */
export async function removeChart({ name, namespace }: ObjectPlace, kubeconfig: KubeconfigText): Promise<void> {
  const place = ["helmcharts.source.toolkit.fluxcd.io", `${namespace}-${name}`, "--namespace", namespace];
  const { kubectl } = LiveCluster.at(kubeconfig);
  await explained(
    `cannot delete the HelmChart of ${name}`,
    kubectl("delete", ...place, "--ignore-not-found", "--wait=false").catch((error) => {
      if (!failedWith(error, "missing-type")) throw error;
    }),
  );
}

/** Makes Sveltos uninstall the chart when its ClusterProfile is deleted. */
export async function withdrawProfile(name: string, kubeconfig: KubeconfigText): Promise<void> {
  const change = { spec: { stopMatchingBehavior: "WithdrawPolicies" } };
  await patchObject(LiveCluster.at(kubeconfig).kubectl, { type: engineTypes.sveltos, name }, change);
}
