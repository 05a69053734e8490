/**
 * Reads and changes the PVCs, PVs, StatefulSets and storage classes of add-ons. Error messages begin with `purpose`.
 */

import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { failedWith } from "../clients/errors.ts";
import { listObjects, readObject, withKubectl } from "../clients/kubectl.ts";
import type { ClaimObject, VolumeObject, WorkloadObject } from "../clients/objects.ts";
import { deletableVolumes, retainArguments } from "../clients/persistent-volumes.ts";

export function readClaims(kubeconfig: KubeconfigText, purpose: string, namespace: string): Promise<ClaimObject[]> {
  return withKubectl(kubeconfig, purpose, (kubectl) =>
    listObjects<ClaimObject>(kubectl, "persistentvolumeclaims", "--namespace", namespace),
  );
}

export async function statefulSetNames(
  kubeconfig: KubeconfigText,
  purpose: string,
  namespace: string,
): Promise<string[]> {
  const found = await withKubectl(kubeconfig, purpose, (kubectl) =>
    kubectl("get", "statefulsets", "--namespace", namespace, "--output", "name"),
  );
  return found.split("\n").map((line) => line.replace("statefulset.apps/", ""));
}

export function readStatefulSet(kubeconfig: KubeconfigText, purpose: string, namespace: string, name: string) {
  return withKubectl(kubeconfig, purpose, (kubectl) =>
    readObject<WorkloadObject>(kubectl, "statefulset", name, "--namespace", namespace),
  );
}

export async function deleteStorageClasses(addon: string, names: string[], kubeconfig: KubeconfigText): Promise<void> {
  await withKubectl(kubeconfig, `cannot change the storage classes of add-on ${addon}`, (kubectl) =>
    kubectl("delete", "storageclasses", ...names, "--ignore-not-found"),
  );
}

/** Reads the volumes of a storage class that would be deleted with their claim. */
export async function readDeletableVolumes(
  kubeconfig: KubeconfigText,
  storageClass: string,
  drivers: readonly string[],
): Promise<VolumeObject[]> {
  const all = await withKubectl(kubeconfig, `cannot list the volumes of the storage class ${storageClass}`, (kubectl) =>
    listObjects<VolumeObject>(kubectl, "persistentvolumes"),
  );
  return deletableVolumes(all, drivers).filter(({ spec }) => spec.storageClassName === storageClass);
}

export async function retainVolumes(kubeconfig: KubeconfigText, volumes: readonly VolumeObject[]): Promise<void> {
  await withKubectl(kubeconfig, "cannot set the reclaim policy of existing volumes to Retain", async (kubectl) => {
    for (const volume of volumes) {
      await kubectl(...retainArguments(volume)).catch(
        // Backups create volumes that only exist for minutes, so a volume that is gone isn't an error.
        (error: unknown) => failedWith(error, "missing-object") || Promise.reject(error),
      );
    }
  });
}
