/** The folders of the setting `databases` of talos-backup. */
import { Bucket, type BucketAccess } from "../../../../../operations/snapshots/bucket.ts";
import type { BackupItem, RestorePoint } from "../types.ts";
import { pointsIn } from "./barman.ts";

type Place = Pick<BackupItem, "namespace" | "name">;

export interface Generation {
  number: number;
  points: RestorePoint[];
}

export function generationFolder(cluster: string, { namespace, name }: Place, number: number): string {
  return `postgres/${cluster}/${namespace}/${name}-${number}`;
}

/** Returns the generations that have a folder, in ascending order. */
export async function generationsOf(cluster: string, database: Place, access: BucketAccess): Promise<Generation[]> {
  const found: Generation[] = [];
  for (const folder of await new Bucket(access).folders(`postgres/${cluster}/${database.namespace}`)) {
    const number = Number(folder.split("-").at(-1));
    if (folder === generationFolder(cluster, database, number))
      found.push({ number, points: await pointsIn(folder, access) });
  }
  return found.sort((a, b) => a.number - b.number);
}
