/**
 * A database's folder in the bucket, which Barman writes.
 * Source: github.com/EnterpriseDB/barman, 3.20: barman/cloud.py (`backup.info` also exists for running and failed backups).
 */

import { Bucket, type BucketAccess, type BucketObject } from "../../../../../operations/snapshots/bucket.ts";
import { authorityKey } from "../../bucket-trust.ts";
import type { RestorePoint } from "../types.ts";

/** ID of the point after the last archived WAL file. */
export const endOfWal = "end-of-wal";

/**
 * By default, Barman's S3 client sends checksums that several S3 services refuse.
 * Source: github.com/cloudnative-pg/plugin-barman-cloud, object_stores.md, "S3-Compatible Storage Providers".
 */
export const checksumVariables: readonly Variable[] = [
  { name: "AWS_REQUEST_CHECKSUM_CALCULATION", value: "when_required" },
  { name: "AWS_RESPONSE_CHECKSUM_VALIDATION", value: "when_required" },
];

export interface Variable {
  name: string;
  value?: string;
}

/** CloudNativePG's `barmanObjectStore`. */
export interface ObjectStore {
  destinationPath: string;
  serverName?: string;
  s3Credentials?: Record<string, { name: string; key: string }>;
  [field: string]: unknown;
}

/** Returns the variables that Barman needs for a bucket. Object Lock requires the checksums. */
export function variablesFor({ objectLock }: Pick<BucketAccess, "objectLock">): readonly Variable[] {
  return objectLock ? [] : checksumVariables;
}

export function withChecksumVariables(
  access: Pick<BucketAccess, "objectLock">,
  own: readonly Variable[] = [],
): Variable[] {
  return [...own, ...variablesFor(access).filter((variable) => !own.some(({ name }) => name === variable.name))];
}

/** Returns the keys that the Secret of a store needs in addition to the access key. */
export function storeKeys({ region, authority }: Pick<BucketAccess, "region" | "authority">): Record<string, string> {
  return { AWS_REGION: region, ...(authority && { [authorityKey]: authority }) };
}

/** @param secret name of the Secret with the access key, and with {@link storeKeys} */
export function objectStore(
  { endpoint, authority, bucket }: Pick<BucketAccess, "endpoint" | "authority" | "bucket">,
  folder: string,
  secret: string,
): ObjectStore {
  const slash = folder.lastIndexOf("/");
  return {
    endpointURL: endpoint,
    ...(authority && { endpointCA: { name: secret, key: authorityKey } }),
    destinationPath: `s3://${bucket}/${folder.slice(0, slash)}`,
    serverName: folder.slice(slash + 1),
    s3Credentials: {
      accessKeyId: { name: secret, key: "AWS_ACCESS_KEY_ID" },
      secretAccessKey: { name: secret, key: "AWS_SECRET_ACCESS_KEY" },
      region: { name: secret, key: "AWS_REGION" },
    },
    wal: { compression: "gzip" },
    data: { compression: "gzip" },
  };
}

/** Returns the base backups whose WAL is archived, and then the end of the WAL. */
export async function pointsIn(folder: string, access: BucketAccess): Promise<RestorePoint[]> {
  const bucket = new Bucket(access);
  const files = await bucket.list(`${folder}/`);
  const segments = new Map(
    files.flatMap((file): [string, BucketObject][] => {
      const [, name] = /\/wals\/[\dA-F]{16}\/([\dA-F]{24})(\.gz)?$/.exec(file.key) ?? [];
      return name ? [[name, file]] : [];
    }),
  );
  const pointOf = async (id: string): Promise<RestorePoint[]> => {
    const info = String(await bucket.read(`${folder}/base/${id}/backup.info`));
    const field = (name: string): string => new RegExp(`^${name}=(.*)$`, "m").exec(info)?.[1] ?? "";
    const endMs = Date.parse(field("end_time").replace(" ", "T"));
    const isComplete = field("status") === "DONE" && segments.has(field("begin_wal")) && segments.has(field("end_wal"));
    return isComplete && !Number.isNaN(endMs) ? [{ folder, id, time: new Date(endMs).toISOString() }] : [];
  };
  const ids = files.flatMap(({ key }) => /\/base\/(\w+)\/backup\.info$/.exec(key)?.[1] ?? []).sort();
  const points: RestorePoint[] = [];
  while (ids.length > 0) points.push(...(await Promise.all(ids.splice(0, 16).map(pointOf))).flat());
  const last = points.at(-1);
  if (!last) return [];
  const time = await archivedAt(
    [...segments.values()].reduce((a, b) => (a.key > b.key ? a : b)),
    bucket,
  );
  return [
    ...points,
    // biome-ignore lint/complexity/useMathMinMax: the times are text
    { folder, id: endOfWal, position: [...segments.keys()].sort().at(-1), time: time > last.time ? time : last.time },
  ];
}

/** A copy of the bucket has later upload times. The header of gzip has the second in which Barman has compressed a file. */
async function archivedAt({ key, time }: BucketObject, bucket: Bucket): Promise<string> {
  const header = await bucket.read(key, 8);
  const seconds = header && header.length >= 8 && header.readUInt16BE(0) === 0x1f8b ? header.readUInt32LE(4) : 0;
  const isCopy = seconds > 0 && Date.parse(time) > (seconds + 600) * 1000;
  return isCopy ? new Date((seconds + 1) * 1000).toISOString() : time;
}

/** Returns the key of a WAL file, without the suffix of its compression. */
export function walKey(folder: string, segment: string): string {
  return `${folder}/wals/${segment.slice(0, 16)}/${segment}`;
}

/** Returns CloudNativePG's `recoveryTarget`. A point without an ID is a time. */
export async function targetOf({ folder, id, time }: RestorePoint, access: BucketAccess): Promise<object> {
  // CloudNativePG would also choose a base backup whose WAL is missing.
  const base = (await pointsIn(folder, access))
    .filter((point) => point.id !== endOfWal)
    .findLast((point) => id === endOfWal || (id ? point.id === id : Date.parse(point.time) <= Date.parse(time)));
  if (!base) throw new Error(`s3://${access.bucket}/${folder} has no complete base backup for ${time}`);
  if (id === endOfWal) return { backupID: base.id };
  return { backupID: base.id, ...(id ? { targetImmediate: true } : { targetTime: time }) };
}
