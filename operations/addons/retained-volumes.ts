/** Finds the volumes that have outlived a deleted PVC, so that an empty one does not replace them. */

import { valueAt } from "../../config/schema-tree.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { listType, withKubectl } from "../clients/kubectl.ts";
import type { VolumeObject } from "../clients/objects.ts";

export interface RetainedVolume {
  /** Name of the PV that Kubernetes binds to the recreated PVC. @default none */
  reservedVolume?: string;
  /** Names the released PVs, with the ways out. @default there are none */
  obstacle?: string;
}

/** Kubernetes reserves a PV for the next PVC with the name in `claimRef`, unless that has the UID of a deleted one. */
const rebindPatch = JSON.stringify({ spec: { claimRef: { uid: null, resourceVersion: null } } });

/** @throws Error if the cluster does not answer */
export async function retainedVolumeOf(
  kubeconfig: KubeconfigText,
  { namespace, name }: { namespace: string; name: string },
): Promise<RetainedVolume> {
  const volumes = await withKubectl(kubeconfig, "cannot read the PVs", (kubectl) =>
    listType<VolumeObject>(kubectl, "persistentvolumes"),
  );
  const own = volumes.filter(({ spec: { claimRef } }) => claimRef?.namespace === namespace && claimRef.name === name);
  const reserved = own.find(({ spec }) => !valueAt(spec, ["claimRef", "uid"]));
  if (reserved) return { reservedVolume: reserved.metadata.name };
  const names = own.flatMap(({ metadata, spec }) =>
    spec.persistentVolumeReclaimPolicy === "Retain" ? metadata.name : [],
  );
  if (names.length === 0) return {};
  const rebind = `kubectl patch pv ${names.length === 1 ? names[0] : "<name>"} --type merge --patch '${rebindPatch}'`;
  return {
    obstacle: `its data is still on the PV ${names.join(" or ")}; to use it again, run \`${rebind}\` in that cluster, or else delete the PV; then run \`up --refresh\``,
  };
}
