/** Finds the objects that have changed since `up` or `backup` saved them. A restore would bring back their old values. */
import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import type { KubeconfigPath } from "../../../../model/kubeconfig.ts";
import { LiveCluster, quick } from "../../../../operations/clients/live-cluster.ts";
import { findObject, placeOf } from "../../../../operations/clients/write-objects.ts";
import { loadObjects } from "./folders.ts";
import { methodOf } from "./methods.ts";
import type { BackupItem, DataContext } from "./types.ts";

/** Fields that must fit the data, by kind. */
const compared: Record<string, { title: string; paths: string[] }> = {
  Secret: { title: "values of the Secret", paths: ["data"] },
  PersistentVolumeClaim: { title: "size of the PVC", paths: ["spec.resources.requests.storage"] },
  Cluster: {
    title: "image and size of the database",
    paths: ["spec.imageName", "spec.imageCatalogRef", "spec.storage.size"],
  },
};

/** Like {@link changedObjects}, with a short timeout. */
export function changedObjectsAt(
  kubeconfig: KubeconfigPath,
  item: BackupItem,
  context: DataContext,
): Promise<string[]> {
  return changedObjects(item, { ...context, kubectl: LiveCluster.atFile(kubeconfig, quick).kubectl });
}

/** Returns texts such as `values of the Secret shop/app`. An item that is a Secret also counts if it was never saved. */
export async function changedObjects(item: BackupItem, context: DataContext): Promise<string[]> {
  if (item.kind === "openbao") return [];
  const { name, namespace } = item;
  const last = (await methodOf(item).list(item, context)).at(-1);
  const unsaved = item.kind === "secret" ? [{ apiVersion: "v1", kind: "Secret", metadata: { name, namespace } }] : [];
  const objects: KubernetesObject[] = last ? await loadObjects(last.folder, context) : unsaved;
  const changed = objects.map(async (saved) => {
    const fields = compared[saved.kind];
    if (!fields || (item.kind !== "secret" && isRenewed(saved))) return [];
    const live = await findObject(context.kubectl, ...placeOf(saved));
    const valuesOf = (object: object): unknown[] => fields.paths.map((path) => valueAt(object, path.split(".")));
    const isChanged = live && !isDeepStrictEqual(valuesOf(live), valuesOf(saved));
    return isChanged ? `${fields.title} ${namespace}/${saved.metadata.name}` : [];
  });
  return (await Promise.all(changed)).flat();
}

/** Operators renew the certificates of a database or a chart, which they also do after a restore. */
function isRenewed({ data }: KubernetesObject): boolean {
  return Object.keys(data ?? {}).some((key) => key.endsWith(".crt"));
}
