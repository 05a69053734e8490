/**
 * The PVCs and databases of a cluster, with the last backup that VolSync or CloudNativePG reports for each.
 * Source: github.com/backube/volsync, v0.16.0: internal/controller/statemachine/machine.go (`lastSyncTime` only changes
 * after a success), mover-restic/entry.sh; github.com/cloudnative-pg/cloudnative-pg, v1.30.0: api/v1/backup_types.go.
 */

import type { KubeconfigPath } from "../../../../model/kubeconfig.ts";
import { type Observation, observe } from "../../../../model/observation.ts";
import type { BackupObject } from "../../../../operations/clients/custom-objects.ts";
import { type Kubectl, listObjects, listType } from "../../../../operations/clients/kubectl.ts";
import { LiveCluster, quick } from "../../../../operations/clients/live-cluster.ts";
import type { NamespacedObject, ObjectCondition } from "../../../../operations/clients/objects.ts";
import { passLabels } from "./hold.ts";
import { isEmptyVolumeLog } from "./volsync/mover.ts";

export interface Coverage {
  kind: "volume" | "database";
  namespace: string;
  name: string;
  /** Time of the last complete backup in ISO 8601; undefined if there is none. */
  lastBackup: Observation<string | undefined>;
  /** Database that a volume belongs to. @default none */
  partOf?: string;
  /** True for a volume that is empty, is not provisioned yet, or ends with its pod. @default false */
  hasNoData?: true;
  /** Time of the last backup job in ISO 8601, if it has found no files. @default it has saved some, or none has run */
  emptyAt?: string;
  /** Why the next backup is in doubt. @default no failure is known */
  problem?: string;
}

interface Source extends NamespacedObject {
  spec: { sourcePVC?: string; restic?: object; kopia?: object; rclone?: object };
  status?: { lastSyncTime?: string; latestMoverStatus?: { result?: string; logs?: string } };
}

interface Database extends NamespacedObject {
  status?: { lastSuccessfulBackup?: string; conditions?: ObjectCondition[] };
}

const databaseFailures: Record<string, string> = {
  ContinuousArchivingFailing: "it cannot archive its WAL",
  LastBackupFailed: "its last backup has failed",
};

const moverFailures: [RegExp, string][] = [
  [
    /already locked|failure locking/,
    "its repository is locked; if the setting backup lists it, `backup` and the job for etcd delete a stale lock",
  ],
  [/source file could not be read/, "it cannot read all files"],
];

/** Like {@link readCoverage}, with a short timeout. @param kubeconfig path of the file */
export function coverageAt(kubeconfig: KubeconfigPath): Promise<Coverage[]> {
  return readCoverage(LiveCluster.atFile(kubeconfig, quick).kubectl);
}

/** Omits the caches and copies of backups. @throws Error if the PVCs or the databases cannot be listed */
export async function readCoverage(kubectl: Kubectl): Promise<Coverage[]> {
  const [claims, clusters] = await Promise.all([
    listObjects<NamespacedObject>(kubectl, "persistentvolumeclaims", "--all-namespaces"),
    listType<Database>(kubectl, "clusters.postgresql.cnpg.io"),
  ]);
  const listFor = <T>(subjects: NamespacedObject[], type: string): Promise<Observation<T[]>> =>
    observe(async () => (subjects.length > 0 ? listType<T>(kubectl, type) : []));
  const [sources, backups] = await Promise.all([
    listFor<Source>(claims, "replicationsources.volsync.backube"),
    listFor<BackupObject>(clusters, "backups.postgresql.cnpg.io"),
  ]);
  const databases = clusters.map((cluster) => ofDatabase(cluster, backups));
  const volumes = claims
    .filter((claim) => !isTemporary(claim))
    .map((claim): Coverage => {
      const own = ofVolume(claim, sources);
      const partOf = databaseOf(claim);
      const database = databases.find(({ name, namespace }) => name === partOf && namespace === own.namespace);
      return database ? { ...own, lastBackup: database.lastBackup, partOf } : own;
    });
  return [...databases, ...volumes];
}

/** Returns whether a PVC is a cache or a copy of a backup. */
export function isTemporary(claim: NamespacedObject): boolean {
  return (
    Boolean(ownerOf(claim, "volsync.backube")) ||
    Object.keys(passLabels).some((label) => claim.metadata.labels?.[label])
  );
}

export function databaseOf(claim: NamespacedObject): string | undefined {
  return ownerOf(claim, "postgresql.cnpg.io");
}

function ofVolume(claim: NamespacedObject, sources: Observation<Source[]>): Coverage {
  const { namespace, name } = claim.metadata;
  if (!sources.isKnown) return { kind: "volume", namespace, name, lastBackup: sources };
  // The other movers keep a second volume in sync.
  const statuses = sources.value
    .filter(({ metadata, spec }) => metadata.namespace === namespace && spec.sourcePVC === name)
    .flatMap(({ spec, status }) => (status && (spec.restic ?? spec.kopia ?? spec.rclone) ? status : []));
  const saved = statuses.filter(({ latestMoverStatus }) => !isEmptyVolumeLog(latestMoverStatus?.logs));
  const times = saved.map(({ lastSyncTime }) => lastSyncTime);
  const failed = statuses.find(({ latestMoverStatus }) => latestMoverStatus?.result === "Failed")?.latestMoverStatus;
  const [, cause] = moverFailures.find(([pattern]) => pattern.test(failed?.logs ?? "")) ?? [];
  const problem = failed && { problem: `its last backup has failed${cause ? `, because ${cause}` : ""}` };
  const isEmpty = statuses.length > 0 && saved.length === 0;
  const noData = (isEmpty || isTransient(claim)) && { hasNoData: true as const };
  const emptyAt = isEmpty ? statuses[0]?.lastSyncTime : undefined;
  const lastBackup = newestFor(claim, times);
  return { kind: "volume", namespace, name, lastBackup, ...noData, ...(emptyAt && { emptyAt }), ...problem };
}

function isTransient({ metadata, status }: NamespacedObject & { status?: { phase?: string } }): boolean {
  return status?.phase === "Pending" || (metadata.ownerReferences ?? []).some(({ kind }) => kind === "Pod");
}

/** Backups by a plugin do not appear in the status of the database. */
function ofDatabase(database: Database, backups: Observation<BackupObject[]>): Coverage {
  const { namespace, name } = database.metadata;
  const { lastSuccessfulBackup, conditions = [] } = database.status ?? {};
  const times = (backups.isKnown ? backups.value : [])
    .filter(({ metadata, spec }) => metadata.namespace === namespace && spec.cluster.name === name)
    .map(({ status }) => (status?.phase === "completed" ? status.stoppedAt : undefined));
  const lastBackup = backups.isKnown ? newestFor(database, [lastSuccessfulBackup, ...times]) : backups;
  const problem = conditions.flatMap(({ reason = "" }) => databaseFailures[reason] ?? []).join(", and ");
  return { kind: "database", namespace, name, lastBackup, ...(problem && { problem }) };
}

/** A backup from before the creation of an object has the data of an earlier one with the same name. */
function newestFor({ metadata }: NamespacedObject, times: (string | undefined)[]): Coverage["lastBackup"] {
  const own = times.filter((time) => time !== undefined && time >= metadata.creationTimestamp);
  return { isKnown: true, value: own.sort().at(-1) };
}

function ownerOf({ metadata }: NamespacedObject, group: string): string | undefined {
  return metadata.ownerReferences?.find(({ apiVersion }) => apiVersion.startsWith(`${group}/`))?.name;
}
