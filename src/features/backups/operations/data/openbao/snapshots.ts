/** OpenBAO's volumes in the cluster, and its snapshots in the bucket. */
import type { KubernetesObject } from "../../../../../model/facts.ts";
import { listObjects } from "../../../../../operations/clients/kubectl.ts";
import { Bucket } from "../../../../../operations/snapshots/bucket.ts";
import { type Incarnation, listPoints } from "../folders.ts";
import type { BackupItem, DataContext, RestorePoint } from "../types.ts";

export type Claim = KubernetesObject &
  Incarnation & { spec: { accessModes?: string[]; resources?: object; storageClassName?: string } };

const snapshotName = /\/((\d{4}-\d\d-\d\dT[\d:.]+Z)_[\w-]+\.snap)$/;

/** Returns the claims of the servers, oldest first. The oldest one names the folder of new snapshots. */
export async function claimsOf({ name, namespace }: BackupItem, { kubectl }: DataContext): Promise<Claim[]> {
  const order = ({ metadata }: Claim) => `${metadata.creationTimestamp} ${metadata.name}`;
  return (await listObjects<Claim>(kubectl, "persistentvolumeclaims", "--namespace", namespace))
    .filter(({ metadata }) => metadata.name.replace(/\d+$/, "") === `data-${name}-`)
    .sort((a, b) => order(a).localeCompare(order(b)));
}

export function firstClaimName({ name }: BackupItem): string {
  return `data-${name}-0`;
}

/** Returns an empty claim for the first server, with the size and the class of another one. */
export function firstClaim(item: BackupItem, { accessModes, resources, storageClassName }: Claim["spec"]): Claim {
  const metadata = { name: firstClaimName(item), namespace: item.namespace };
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata,
    spec: { accessModes, resources, storageClassName },
  };
}

/**
 * A server with a new volume gets the data from the others, and servers that lose all volumes start empty without a new
 * folder. So the cluster ID in a snapshot's name decides whether it continues the earlier ones.
 */
export async function listSnapshots(item: BackupItem, context: DataContext): Promise<RestorePoint[]> {
  const all = await listPoints(item, context, async (folder) =>
    (await new Bucket(context.access).list(`${folder}/`)).flatMap(({ key }) => {
      const [, id, time] = snapshotName.exec(key) ?? [];
      return id && time ? [{ folder, id, time }] : [];
    }),
  );
  let continued: string | undefined;
  return all.map(({ isUnrelated, ...point }, index) => {
    if (!isUnrelated && all[index - 1]?.folder !== point.folder) continued = clusterIdOf(point);
    return clusterIdOf(point) === continued ? point : { ...point, isUnrelated: true };
  });
}

export function clusterIdOf({ id }: RestorePoint): string {
  return id.slice(id.indexOf("_") + 1, -".snap".length);
}
