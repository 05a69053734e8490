/**
 * WAL archiving and base backups of a running database.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.30.0: pkg/management/postgres/backup.go,
 * internal/controller/scheduledbackup_controller.go.
 */
import { randomBytes } from "node:crypto";
import type { BackupObject } from "../../../../../operations/clients/custom-objects.ts";
import { type Kubectl, readObject } from "../../../../../operations/clients/kubectl.ts";
import type { NamespacedObject } from "../../../../../operations/clients/objects.ts";
import { putObject } from "../../../../../operations/clients/write-objects.ts";
import { requireWithin } from "../../../../../util/wait.ts";
import type { DataContext } from "../types.ts";
import { type ArchiveFailure, archiveFailure, failureIn, isBlocked, lastWal } from "./archive-check.ts";
import {
  type Archiver,
  archiverFor,
  archiverOf,
  methodFields,
  rememberArchiving,
  replacePendingPods,
  startArchiving,
  stopArchiving,
} from "./archiver.ts";
import { pointsIn } from "./barman.ts";
import { apiVersion, type Database, databaseId, type Place, readDatabase } from "./cluster.ts";
import { type Archiving, decideChange, decideFallback, type ScheduleProblem, staysBuiltIn } from "./decide.ts";
import { waitForTransfer } from "./transfer.ts";

/** It is only written after archiving has succeeded, so it also records with which archiver and bucket. */
type Schedule = NamespacedObject & { spec: { method?: Archiver } };

const backupType = "backups.postgresql.cnpg.io";
const scheduleType = "scheduledbackups.postgresql.cnpg.io";
const bucketAnnotation = "orrery/bucket";

/** A base backup of a replica can need WAL from before archiving has begun. */
const target = "primary";

/** Sets the archiver of a database, and starts its backups once the pods have archived a WAL file. */
export async function schedule(
  place: Place,
  live: Database,
  folder: string,
  context: DataContext,
): Promise<ScheduleProblem | undefined> {
  const { kubectl } = context;
  const [earlier, before] = await Promise.all([
    readObject<Schedule>(kubectl, scheduleType, scheduleName(live), "--namespace", place.namespace),
    lastWal(folder, context),
  ]);
  const seen = archivingOf(live, earlier, before, bucketIn(context));
  const isHeldBack = staysBuiltIn(seen);
  const change = decideChange(seen, isHeldBack ? "barmanObjectStore" : await archiverFor(live, context));
  const { archiver } = change;

  const undo = change.canUndo ? await rememberArchiving(live, kubectl) : undefined;
  if (archiver !== seen.current) context.progress(`waiting until ${databaseId(place)} archives its WAL`);
  await startArchiving(live, archiver, folder, context);
  if (change.replacesPendingPods) await replacePendingPods(place, kubectl);
  if (change.untested) return change.untested;

  const failure = await archiveFailure(place, archiver, { folder, before }, context);
  if (!failure) {
    // A new schedule takes a base backup immediately.
    if (seen.isMoved) await deleteSchedule(place, live, kubectl);
    await putSchedule(live, archiver, context);
    const isLate = isHeldBack && context.barmanPlugin;
    return isLate ? { text: "keeps the built-in Barman, because an instance is not ready", isNew: false } : undefined;
  }

  const { action, consequence, isNew } = decideFallback(seen, change, failure.cause);
  if (action === "undo") {
    await undo?.();
    if (seen.scheduled !== "plugin") await replacePendingPods(place, kubectl);
  } else if (action === "turn-off") {
    await unschedule(place, kubectl);
  } else if (action === "use-built-in") {
    await startArchiving((await readDatabase(place, kubectl)) ?? live, "barmanObjectStore", folder, context);
    await replacePendingPods(place, kubectl);
  }
  return { text: `${describeFailure(failure, archiver, context)}; ${consequence}`, isNew };
}

/** Turns what was read of a database into the value that the decisions take. */
function archivingOf(
  live: Database,
  earlier: Schedule | undefined,
  wal: string | undefined,
  bucket: string,
): Archiving {
  return {
    current: archiverOf(live),
    scheduled: earlier && (earlier.spec.method ?? "barmanObjectStore"),
    isMoved: earlier !== undefined && (bucketOf(earlier, live) ?? bucket) !== bucket,
    hasWal: wal !== undefined,
    isFailing: Boolean(failureIn(live)) || isBlocked(live.status),
    instances: Number(live.spec.instances ?? 1),
    readyInstances: live.status?.readyInstances ?? 0,
  };
}

async function putSchedule(live: Database, archiver: Archiver, context: DataContext): Promise<void> {
  await putObject(context.kubectl, {
    apiVersion,
    kind: "ScheduledBackup",
    metadata: { ...ownedBy(live, scheduleName(live)), annotations: { [bucketAnnotation]: bucketIn(context) } },
    spec: {
      cluster: { name: live.metadata.name },
      // The first field is the second.
      schedule: `0 ${context.schedule}`,
      target,
      ...methodFields(archiver),
      immediate: true,
      backupOwnerReference: "self",
    },
  });
}

async function deleteSchedule(place: Place, live: Database, kubectl: Kubectl): Promise<void> {
  await kubectl("delete", scheduleType, scheduleName(live), "--namespace", place.namespace, "--ignore-not-found");
}

export async function unschedule(place: Place, kubectl: Kubectl): Promise<void> {
  const live = await readDatabase(place, kubectl);
  if (live) await deleteSchedule(place, live, kubectl);
  await stopArchiving(place, live, kubectl);
}

export async function takeBackup(
  place: Place,
  live: Database,
  folder: string,
  { kubectl, access }: DataContext,
): Promise<void> {
  const archiver = archiverOf(live);
  if (!archiver) throw new Error(`${databaseId(place)} does not archive its WAL`);
  const metadata = ownedBy(live, `${place.name}-${randomBytes(4).toString("hex")}`);
  const spec = { cluster: { name: place.name }, target, ...methodFields(archiver) };
  await putObject(kubectl, { apiVersion, kind: "Backup", metadata, spec });
  let status: BackupObject["status"];
  await waitForTransfer(`cannot back up ${databaseId(place)}`, async () => {
    status = (await readObject<BackupObject>(kubectl, backupType, metadata.name, "--namespace", place.namespace))
      ?.status;
    const { phase = "pending", error } = status ?? {};
    const text = `the Backup ${metadata.name} is in the phase ${phase}${error ? `: ${error.trim()}` : ""}`;
    if (phase === "completed") return undefined;
    if (/fail|invalid/i.test(phase)) return { state: "failed", text };
    const failure = failureIn(await readDatabase(place, kubectl));
    if (failure) return { state: "waiting", text: `it cannot archive its WAL: ${failure}` };
    return { state: phase === "pending" ? "waiting" : "running", text };
  });
  await requireWithin(300, async () => {
    const isComplete = (await pointsIn(folder, access)).some(({ id }) => id === status?.backupId);
    return isComplete ? [] : [`${databaseId(place)} has not archived the WAL of the Backup ${metadata.name}`];
  });
}

function describeFailure({ reason, cause }: ArchiveFailure, archiver: Archiver, context: DataContext): string {
  const program = archiver === "plugin" ? "the Barman Cloud plugin" : "the built-in Barman";
  const causes = cause === "archive" ? `; ${causesFor(archiver, context)}` : "";
  return `cannot archive its WAL with ${program}: ${reason}${causes}`;
}

/** Barman's own error is only in the log. */
function causesFor(archiver: Archiver, { access }: DataContext): string {
  const image =
    archiver === "plugin" ? "" : "that its image has Barman (the add-on cloudnative-pg-barman needs none), ";
  return `read the log of its primary, and check ${image}that it reaches ${access.endpoint}, backup.authority and backup.objectLock`;
}

function bucketIn({ access }: DataContext): string {
  return `${access.endpoint} s3://${access.bucket}`;
}

/** A schedule without the annotation uses the bucket of its database. */
function bucketOf({ metadata }: Schedule, { spec }: Database): string | undefined {
  const store = spec.backup?.barmanObjectStore;
  const ofStore = store && `${store.endpointURL} ${store.destinationPath.split("/", 3).join("/")}`;
  return metadata.annotations?.[bucketAnnotation] ?? ofStore;
}

/** Each incarnation has its own, which takes its first backup immediately. */
function scheduleName({ metadata }: Database): string {
  return `${metadata.name}-${metadata.uid?.slice(0, 8)}`;
}

function ownedBy(
  { kind, metadata }: Database,
  name: string,
): { name: string; namespace?: string; ownerReferences: object[] } {
  return {
    name,
    namespace: metadata.namespace,
    ownerReferences: [{ apiVersion, kind, name: metadata.name, uid: metadata.uid }],
  };
}
