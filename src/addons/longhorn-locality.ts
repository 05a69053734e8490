/**
 * Finds Longhorn volumes with an outdated data locality. A volume keeps the data locality that its class had when it
 * was created.
 * Source: github.com/longhorn/longhorn-manager, v1.12.1: csi/util.go, webhook/resources/volume/validator.go.
 */
import { valueAt } from "../config/schema-tree.ts";
import type { VolumeObject } from "../operations/clients/objects.ts";
import { claimLabel } from "../operations/clients/persistent-volumes.ts";
import { longhornDriver } from "../operations/observed/storage/volume-longhorn.ts";
import type { AddonView, ClusterView, Finding } from "./addon.ts";
import type { StorageClass } from "./reclaim-policy.ts";

/** Reports volumes whose data locality differs from their storage class, unless the user has changed it. */
export async function localityCheck(
  { list, kubectl }: ClusterView,
  { namespace, values }: AddonView,
): Promise<Finding[]> {
  const [classes, volumes, own] = await Promise.all([
    list<StorageClass>("storageclasses"),
    list<VolumeObject>("persistentvolumes"),
    list<{ metadata: { name: string }; spec?: { dataLocality?: string } }>("volumes.longhorn.io", { namespace }),
  ]);
  const planned = valueAt(values, ["persistence", "defaultDataLocality"]);
  return volumes.flatMap((volume): Finding | [] => {
    const { csi, storageClassName } = volume.spec;
    if (csi?.driver !== longhornDriver || volume.status?.phase !== "Bound") return [];
    const ofClass = classes.find(({ metadata }) => metadata.name === storageClassName)?.parameters?.dataLocality;
    const wanted = (storageClassName === "longhorn" ? planned : undefined) ?? ofClass;
    const current = own.find(({ metadata }) => metadata.name === csi.volumeHandle)?.spec?.dataLocality;
    if (!wanted || !current || current === wanted || current !== (csi.volumeAttributes?.dataLocality ?? current))
      return [];
    const replicas = wanted === "strict-local" ? "reduce it to one replica, " : "";
    const first = [current, wanted].includes("strict-local")
      ? `${replicas}stop its pods, and once it is detached, `
      : "";
    const patch = JSON.stringify({ spec: { dataLocality: wanted } });
    return {
      kind: "volume-parameters",
      subject: claimLabel(volume),
      name: csi.volumeHandle,
      reason: `the volume keeps the data locality ${current}, and new ones of the storage class ${storageClassName} get ${wanted}`,
      next: (names) =>
        `${first}run \`${kubectl} patch volumes.longhorn.io ${names.join(" ")} --namespace ${namespace} --type merge --patch '${patch}'\``,
    };
  });
}
