/**
 * Volumes whose folders were on disks that no longer exist. Kubernetes keeps their claims bound, and no pod can mount them.
 * Source: k8s.io/kubernetes, v1.36.3: pkg/volume/local/local.go (`NewMounter` fails if the path does not exist).
 */
import { contentsOfDisks, isHidden } from "../talos/files.ts";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";

/** Set on a volume of OpenEBS whose node has no disks in the lab, so that it has no folder to lose. */
export const withoutFolder = "lab.orrery/without-folder";

export function isLost(api: ClusterApi, volume: KubernetesObject | undefined): boolean {
  return volume !== undefined && hadFolder(api, volume) && !contentsOfDisks(api.world.state).has(volume.metadata.name);
}

/** Returns whether the specification of a pod has a claim with such a volume, or with one on a disk that is not mounted. */
export function mountsLost(api: ClusterApi, namespace: string | undefined, pod: Yaml | undefined): boolean {
  return (pod?.volumes ?? []).some(({ persistentVolumeClaim: source }: Yaml) => {
    const name = source && api.get("v1", "PersistentVolumeClaim", source.claimName, namespace)?.spec?.volumeName;
    const volume = name ? api.get("v1", "PersistentVolume", name) : undefined;
    const path = volume?.spec?.local?.path;
    return isLost(api, volume) || (path?.startsWith("/var/mnt/") && isHidden(api.world.state, path));
  });
}

function hadFolder(api: ClusterApi, { metadata: { annotations = {} }, spec }: KubernetesObject): boolean {
  if (spec?.local) return annotations["pv.kubernetes.io/provisioned-by"] !== undefined && !annotations[withoutFolder];
  return (
    spec?.csi?.driver === "driver.longhorn.io" &&
    api
      .all("replicas.longhorn.io")
      .some((each) => each.spec.volumeName === spec.csi.volumeHandle && each.spec.healthyAt)
  );
}
