/** Finds the volumes that have outlived a deleted PVC, so that an empty one does not replace them. */
import { downstreamCli } from "../../config/command-name.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { listType } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { VolumeObject } from "../clients/objects.ts";

export interface RetainedVolumes {
  /** Name of the PV that Kubernetes binds to the recreated PVC. @default none */
  reservedVolume?: string;
  /** Names of the PVs that still have the data of a deleted PVC. @default none */
  releasedVolumes?: string[];
}

/** @throws Error if the cluster does not answer */
export async function retainedVolumesOf(
  kubeconfig: KubeconfigText,
  { namespace, name }: { namespace: string; name: string },
): Promise<RetainedVolumes> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  const volumes = await explained("cannot read the PVs", listType<VolumeObject>(kubectl, "persistentvolumes"));
  const own = volumes.filter(({ spec: { claimRef } }) => claimRef?.namespace === namespace && claimRef.name === name);
  const reserved = own.find(({ spec }) => !valueAt(spec, ["claimRef", "uid"]));
  if (reserved) return { reservedVolume: reserved.metadata.name };
  const released = own.filter(({ spec }) => spec.persistentVolumeReclaimPolicy === "Retain");
  return released.length > 0 ? { releasedVolumes: released.map(({ metadata }) => metadata.name) } : {};
}

/**
 * Explains how to bind a released PV again. Kubernetes reserves a PV for the next PVC with the name in `claimRef`,
 * unless `claimRef` still has the UID of the deleted PVC.
 */
export function releasedObstacle(cluster: string, names: readonly string[]): string {
  const patch = JSON.stringify({ spec: { claimRef: { uid: null, resourceVersion: null } } });
  const volume = names.length === 1 ? names[0] : "<name>";
  const rebind = `${downstreamCli("kubectl", cluster)} patch pv ${volume} --type merge --patch '${patch}'`;
  return `its data is still on the PV ${names.join(" or ")}; run \`${rebind}\` to use it again, or else delete the PV, and then repeat this command`;
}
