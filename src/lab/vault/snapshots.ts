/** Jobs that save and restore snapshots of OpenBAO. In the lab, its data is only the ID that it gets at its first start. */
import { randomUUID } from "node:crypto";
import type { ClusterApi } from "../kubernetes/api.ts";
import { bucketOf } from "../s3/buckets.ts";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";

/** On the claim of each server. */
const dataAnnotation = "lab.orrery/openbao-data";

/** Returns the data of the servers, which share it or start empty; undefined without a server. */
export function openbaoData(api: ClusterApi): string | undefined {
  const claims = api.all("persistentvolumeclaims").filter(({ metadata }) => metadata.name.startsWith("data-openbao-"));
  const [data = randomUUID()] = claims.flatMap(({ metadata }) => metadata.annotations?.[dataAnnotation] ?? []);
  for (const claim of claims) fill(claim, data);
  return claims.length > 0 ? data : undefined;
}

/** Returns why the job fails; undefined if it succeeds, or is another job. */
export function runSnapshotJob(api: ClusterApi, job: KubernetesObject): string | undefined {
  const { initContainers = [], containers = [], volumes = [] } = job.spec?.template?.spec ?? {};
  const variables = [...initContainers, ...containers].flatMap(({ env = [] }) => env);
  const { FOLDER, BAO_ADDR, SNAPSHOT } = Object.fromEntries(variables.map(({ name, value }) => [name, value]));
  const [, name, folder] = /^:s3:([^/]+)\/(.+)/.exec(FOLDER) ?? [];
  if (!name || !(BAO_ADDR || SNAPSHOT)) return undefined;
  const bucket = bucketOf(api.world, name);
  if (BAO_ADDR) {
    const data = openbaoData(api);
    if (!data) return "no server of OpenBAO is active";
    bucket.write(`${folder}/${new Date().toISOString()}_${data}.snap`, data);
    return undefined;
  }
  const data = String(bucket.read(`${folder}/${SNAPSHOT}`));
  if (!SNAPSHOT.endsWith(`_${data}.snap`)) return "OpenBAO refuses the snapshot, which is damaged";
  for (const { claimName } of volumes.flatMap((volume: Yaml) => volume.persistentVolumeClaim ?? [])) {
    const claim = api.get("v1", "PersistentVolumeClaim", claimName, job.metadata.namespace);
    if (!claim) return `persistentvolumeclaim "${claimName}" not found`;
    fill(claim, data);
    api.world.record("openbao.restore", data);
  }
  return undefined;
}

function fill({ metadata }: KubernetesObject, data: string): void {
  metadata.annotations = { [dataAnnotation]: data, ...metadata.annotations };
}
