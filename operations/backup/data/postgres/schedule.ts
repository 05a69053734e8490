/**
 * WAL archiving and base backups of a running database.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.30.0: pkg/management/postgres/backup.go,
 * internal/controller/scheduledbackup_controller.go.
 */
import { randomBytes } from "node:crypto";
import { requireWithin } from "../../../../machines/wait.ts";
import type { BackupObject } from "../../../clients/custom-objects.ts";
import { type Kubectl, readObject } from "../../../clients/kubectl.ts";
import type { NamespacedObject } from "../../../clients/objects.ts";
import { putObject } from "../objects.ts";
import type { DataContext } from "../types.ts";
import { archiveFailure, failureIn, isBlocked, lastWal } from "./archive-check.ts";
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
import { waitForTransfer } from "./transfer.ts";

/** It is only written after archiving has succeeded, so it also records with which archiver and bucket. */
type Schedule = NamespacedObject & { spec: { method?: Archiver } };

export interface ScheduleProblem {
  text: string;
  /** True if the settings of this run do not work, and false if the database has not lost anything by them. */
  isNew: boolean;
}

const backupType = "backups.postgresql.cnpg.io";
const scheduleType = "scheduledbackups.postgresql.cnpg.io";
const bucketAnnotation = "orrery/bucket";

/** A base backup of a replica can need WAL from before archiving has begun. */
const target = "primary";

/**
 * Starts the backups once the pods have archived a WAL file. Otherwise, it turns archiving off, unless that would break a
 * chain of WAL files which the bucket already has, or the earlier settings have worked.
 */
export async function schedule(
  place: Place,
  live: Database,
  folder: string,
  context: DataContext,
): Promise<ScheduleProblem | undefined> {
  const { kubectl, access } = context;
  const own = [scheduleType, scheduleName(live), "--namespace", place.namespace];
  const [earlier, before] = await Promise.all([readObject<Schedule>(kubectl, ...own), lastWal(folder, context)]);
  const bucket = `${access.endpoint} s3://${access.bucket}`;
  const isMoved = earlier !== undefined && (bucketOf(earlier, live) ?? bucket) !== bucket;
  const scheduled = earlier && (earlier.spec.method ?? "barmanObjectStore");
  const ready = live.status?.readyInstances ?? 0;
  // The operator restarts no pod while another one is down, so the primary would lack the plugin.
  const staysBuiltIn =
    scheduled === "barmanObjectStore" && archiverOf(live) === scheduled && ready < Number(live.spec.instances ?? 1);
  const archiver = staysBuiltIn ? scheduled : await archiverFor(live, context);
  const hasWorked = before !== undefined || isMoved;
  const isWorking = hasWorked && scheduled === archiverOf(live) && !failureIn(live) && !isBlocked(live.status);
  const isChanged = scheduled !== undefined && (isMoved || (scheduled === "plugin" && archiver !== scheduled));
  const undo = isWorking && isChanged ? await rememberArchiving(live, kubectl) : undefined;
  if (archiver !== archiverOf(live)) context.progress(`waiting until ${databaseId(place)} archives its WAL`);
  await startArchiving(live, archiver, folder, context);
  if (archiver !== "plugin" && archiverOf(live) === "plugin") await replacePendingPods(place, kubectl);
  // Its nodes can be lost, and a recovery must not wait for it.
  if (scheduled === archiver && ready === 0)
    return { text: "is not ready, so its archiving was not tested", isNew: false };
  const failure = await archiveFailure(place, archiver, { folder, before }, context);
  if (!failure) {
    // A new schedule takes a base backup immediately.
    if (isMoved) await kubectl("delete", ...own, "--ignore-not-found");
    await putObject(kubectl, {
      apiVersion,
      kind: "ScheduledBackup",
      metadata: { ...ownedBy(live, scheduleName(live)), annotations: { [bucketAnnotation]: bucket } },
      spec: {
        cluster: { name: place.name },
        // The first field is the second.
        schedule: `0 ${context.schedule}`,
        target,
        ...methodFields(archiver),
        immediate: true,
        backupOwnerReference: "self",
      },
    });
    const isLate = staysBuiltIn && context.barmanPlugin;
    return isLate ? { text: "keeps the built-in Barman, because an instance is not ready", isNew: false } : undefined;
  }
  const program = archiver === "plugin" ? "the Barman Cloud plugin" : "the built-in Barman";
  const causes = failure.cause === "archive" ? `; ${causesFor(archiver, context)}` : "";
  const text = `cannot archive its WAL with ${program}: ${failure.reason}${causes}`;
  if (undo) {
    await undo();
    if (scheduled !== "plugin") await replacePendingPods(place, kubectl);
    // The failed step also keeps `up` from removing the plugin.
    return { text: `${text}; it keeps its earlier settings`, isNew: true };
  }
  // The plugin can be gone.
  const isKept = scheduled === archiver || scheduled === "barmanObjectStore";
  if (!isKept || !before) {
    await unschedule(place, kubectl);
    const isNew = (failure.cause !== "start" || ready > 0) && (!isKept || isMoved);
    return { text: `${text}; archiving is off, so that it cannot fill the volume`, isNew };
  }
  if (scheduled === archiver) return { text: `${text}; its volume fills until this is fixed`, isNew: isMoved };
  await startArchiving((await readDatabase(place, kubectl)) ?? live, "barmanObjectStore", folder, context);
  await replacePendingPods(place, kubectl);
  return { text: `${text}; it keeps the built-in Barman`, isNew: isMoved };
}

export async function unschedule(place: Place, kubectl: Kubectl): Promise<void> {
  const live = await readDatabase(place, kubectl);
  if (live)
    await kubectl("delete", scheduleType, scheduleName(live), "--namespace", place.namespace, "--ignore-not-found");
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

/** Barman's own error is only in the log. */
function causesFor(archiver: Archiver, { access }: DataContext): string {
  const image =
    archiver === "plugin" ? "" : "that its image has Barman (the add-on cloudnative-pg-barman needs none), ";
  return `read the log of its primary, and check ${image}that it reaches ${access.endpoint}, backup.authority and backup.objectLock`;
}

/** Schedules of version 1.2 have no annotation. */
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
