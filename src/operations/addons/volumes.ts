/**
 * Reads and changes the PVCs, PVs, StatefulSets and storage classes of add-ons. Error messages begin with `purpose`.
 */

import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { failedWith } from "../clients/errors.ts";
import { listObjects, readObject } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { ClaimObject, VolumeObject, WorkloadObject } from "../clients/objects.ts";
import { deletableVolumes, retainArguments } from "../clients/persistent-volumes.ts";

export function readClaims(kubeconfig: KubeconfigText, purpose: string, namespace: string): Promise<ClaimObject[]> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  return explained(purpose, listObjects<ClaimObject>(kubectl, "persistentvolumeclaims", "--namespace", namespace));
}

export async function statefulSetNames(
  kubeconfig: KubeconfigText,
  purpose: string,
  namespace: string,
): Promise<string[]> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  const found = await explained(purpose, kubectl("get", "statefulsets", "--namespace", namespace, "--output", "name"));
  return found.split("\n").map((line) => line.replace("statefulset.apps/", ""));
}

export function readStatefulSet(kubeconfig: KubeconfigText, purpose: string, namespace: string, name: string) {
  const { kubectl } = LiveCluster.at(kubeconfig);
  return explained(purpose, readObject<WorkloadObject>(kubectl, "statefulset", name, "--namespace", namespace));
}

export async function deleteStorageClasses(addon: string, names: string[], kubeconfig: KubeconfigText): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  await explained(
    `cannot change the storage classes of add-on ${addon}`,
    kubectl("delete", "storageclasses", ...names, "--ignore-not-found"),
  );
}

/** Reads the volumes of a storage class that would be deleted with their claim. */
export async function readDeletableVolumes(
  kubeconfig: KubeconfigText,
  storageClass: string,
  drivers: readonly string[],
): Promise<VolumeObject[]> {
  const all = await explained(
    `cannot list the volumes of the storage class ${storageClass}`,
    listObjects<VolumeObject>(LiveCluster.at(kubeconfig).kubectl, "persistentvolumes"),
  );
  return deletableVolumes(all, drivers).filter(({ spec }) => spec.storageClassName === storageClass);
}

export async function retainVolumes(kubeconfig: KubeconfigText, volumes: readonly VolumeObject[]): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  const retain = async (): Promise<void> => {
    for (const volume of volumes) {
      await kubectl(...retainArguments(volume)).catch(
        // Backups create volumes that only exist for minutes, so a volume that is gone isn't an error.
        (error: unknown) => failedWith(error, "missing-object") || Promise.reject(error),
      );
    }
  };
  await explained("cannot set the reclaim policy of existing volumes to Retain", retain());
}
