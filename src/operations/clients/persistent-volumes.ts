import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { fieldManager, type Kubectl, listObjects, listType } from "./kubectl.ts";
import { LiveCluster } from "./live-cluster.ts";
import type { ApiObject, ClaimObject, VolumeObject } from "./objects.ts";

export async function listVolumes(kubectl: Kubectl) {
  const [volumes, claims] = await Promise.all([
    listObjects<VolumeObject>(kubectl, "persistentvolumes", "--all-namespaces"),
    listObjects<ClaimObject>(kubectl, "persistentvolumeclaims", "--all-namespaces"),
  ]);
  return { volumes, claims };
}

export function driverOf(volume: VolumeObject | undefined): string {
  return volume?.spec.csi?.driver ?? volume?.metadata.annotations?.["pv.kubernetes.io/provisioned-by"] ?? "";
}

/** Returns a text such as `PVC shop/data`. */
export function claimLabel({ metadata, spec: { claimRef } }: VolumeObject): string {
  return claimRef ? `PVC ${claimRef.namespace}/${claimRef.name}` : `volume ${metadata.name}`;
}

/** Returns the PVs that would be deleted with their PVC. PVs whose PVC is gone are already being deleted. */
export function deletableVolumes(volumes: readonly VolumeObject[], drivers: readonly string[]): VolumeObject[] {
  return volumes.filter(
    (volume) =>
      drivers.includes(driverOf(volume)) &&
      volume.spec.persistentVolumeReclaimPolicy === "Delete" &&
      !["Released", "Failed"].includes(volume.status?.phase ?? ""),
  );
}

export const retainPatch: string = JSON.stringify({ spec: { persistentVolumeReclaimPolicy: "Retain" } });

/** Returns the arguments of kubectl that give a volume the reclaim policy `Retain`. */
export function retainArguments({ metadata }: VolumeObject): string[] {
  return ["patch", "persistentvolumes", metadata.name, "--type", "merge", "--patch", retainPatch, fieldManager];
}

/**
 * Reads the names of all objects of a type as `<namespace>/<name>`; empty if the type does not exist.
 * @throws Error that begins with `purpose` and ends with the output of kubectl
 */
export async function readNames(kubeconfig: KubeconfigText, purpose: string, type: string): Promise<string[]> {
  const objects = await explained(purpose, listType<ApiObject>(LiveCluster.at(kubeconfig).kubectl, type));
  return objects.map(({ metadata }) => [metadata.namespace, metadata.name].filter(Boolean).join("/"));
}
