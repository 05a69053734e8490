/**
 * WAL archiving and base backups of a running database.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.30.0: pkg/management/postgres/backup.go, pkg/specs/roles.go.
 */
import { randomBytes } from "node:crypto";
import { requireWithin, waitUntil } from "../../../../machines/wait.ts";
import type { BackupObject } from "../../../clients/custom-objects.ts";
import { type Kubectl, readObject } from "../../../clients/kubectl.ts";
import type { PodObject } from "../../../clients/objects.ts";
import { Bucket } from "../../bucket.ts";
import { putObject } from "../objects.ts";
import type { DataContext } from "../types.ts";
import { checksumVariables, objectStore, pointsIn, type Variable, walKey } from "./barman.ts";
import {
  accessSecret,
  accessSecretName,
  apiVersion,
  type Database,
  databaseId,
  hasOwnArchive,
  type Place,
  partsOf,
  patchDatabase,
  query,
  readDatabase,
} from "./cluster.ts";
import { waitForTransfer } from "./transfer.ts";

const backupType = "backups.postgresql.cnpg.io";
const scheduleType = "scheduledbackups.postgresql.cnpg.io";

/** A base backup of a replica can need WAL from before archiving has begun. */
const target = "primary";

export async function schedule(place: Place, live: Database, folder: string, context: DataContext): Promise<void> {
  const { kubectl, access, keepDays } = context;
  const { name, namespace } = place;
  await putObject(kubectl, accessSecret(place, context));
  const store = objectStore(access, folder, accessSecretName(place));
  // Otherwise, PostgreSQL spreads the checkpoint at the start of a backup over several minutes.
  const barmanObjectStore = {
    endpointCA: null,
    ...store,
    data: { ...(store.data as object), immediateCheckpoint: true },
  };
  // A list has one manager, so the owner of the database keeps its own.
  const env = live.spec.env ? {} : { env: checksumVariables };
  const spec = { backup: { barmanObjectStore, retentionPolicy: `${keepDays}d` }, ...env };
  await patchDatabase(place, kubectl, { metadata: { uid: live.metadata.uid }, spec });
  if (!(await readObject(kubectl, scheduleType, scheduleName(live), "--namespace", namespace))) {
    if (!live.spec.env && live.status?.readyInstances)
      context.progress(`${databaseId(place)} restarts once for its backups`);
    // After the timeout, the first backup can still succeed.
    await waitUntil(() => outdatedParts(place, live.spec.env ?? checksumVariables, kubectl), 600);
  }
  await putObject(kubectl, {
    apiVersion,
    kind: "ScheduledBackup",
    metadata: ownedBy(live, scheduleName(live)),
    // The first field is the second.
    spec: {
      cluster: { name },
      schedule: `0 ${context.schedule}`,
      target,
      immediate: true,
      backupOwnerReference: "self",
    },
  });
}

/** Keeps the variables, whose removal would restart the database. */
export async function unschedule(place: Place, kubectl: Kubectl): Promise<void> {
  const live = await readDatabase(place, kubectl);
  const where = ["--namespace", place.namespace, "--ignore-not-found"];
  if (live) await kubectl("delete", scheduleType, scheduleName(live), ...where);
  if (live?.spec.backup?.barmanObjectStore && !hasOwnArchive(live)) {
    await patchDatabase(place, kubectl, { spec: { backup: { barmanObjectStore: null, retentionPolicy: null } } });
  }
  await kubectl("delete", "secrets", accessSecretName(place), ...where);
}

export async function takeBackup(
  place: Place,
  live: Database,
  folder: string,
  { kubectl, access }: DataContext,
): Promise<void> {
  const metadata = ownedBy(live, `${place.name}-${randomBytes(4).toString("hex")}`);
  await putObject(kubectl, { apiVersion, kind: "Backup", metadata, spec: { cluster: { name: place.name }, target } });
  let status: BackupObject["status"];
  await waitForTransfer(`cannot back up ${databaseId(place)}`, async () => {
    status = (await readObject<BackupObject>(kubectl, backupType, metadata.name, "--namespace", place.namespace))
      ?.status;
    const { phase = "pending", error } = status ?? {};
    const text = `the Backup ${metadata.name} is in the phase ${phase}${error ? `: ${error.trim()}` : ""}`;
    if (phase === "completed") return undefined;
    if (/fail|invalid/i.test(phase)) return { state: "failed", text };
    const { conditions = [] } = (await readDatabase(place, kubectl))?.status ?? {};
    const failure = conditions.find(({ reason }) => reason === "ContinuousArchivingFailing");
    if (failure) return { state: "waiting", text: `it cannot archive its WAL: ${failure.message}` };
    return { state: phase === "pending" ? "waiting" : "running", text };
  });
  await requireWithin(300, async () => {
    const isComplete = (await pointsIn(folder, access)).some(({ id }) => id === status?.backupId);
    return isComplete ? [] : [`${databaseId(place)} has not archived the WAL of the Backup ${metadata.name}`];
  });
}

/** Archives the current WAL file after a commit. PostgreSQL only replays to a time if it finds a later commit. */
export async function flushWal(live: Database, folder: string, { kubectl, access }: DataContext): Promise<void> {
  const statements = [
    "SET synchronous_commit = local",
    "SELECT txid_current()",
    "SELECT pg_walfile_name(pg_switch_wal() - 1)",
  ];
  const segment = (await query(live, kubectl, ...statements)).at(-1) ?? "";
  await requireWithin(90, async () => {
    const files = await new Bucket(access).list(walKey(folder, segment));
    return files.length > 0 ? [] : [`the WAL file ${segment} is not in the bucket`];
  });
}

/** A backup fails if its pod restarts or may not read the Secret yet, and CloudNativePG does not repeat it. */
async function outdatedParts(place: Place, env: readonly Variable[], kubectl: Kubectl): Promise<string[]> {
  const [role, pods] = await Promise.all([
    readObject<{ rules: { resourceNames?: string[] }[] }>(
      kubectl,
      "roles.rbac.authorization.k8s.io",
      place.name,
      "--namespace",
      place.namespace,
    ),
    partsOf<PodObject>(place, kubectl, "pods", "cnpg.io/podRole=instance"),
  ]);
  if (role && !role.rules.some(({ resourceNames }) => resourceNames?.includes(accessSecretName(place))))
    return ["role"];
  const isCurrent = ({ spec }: PodObject): boolean =>
    env.every(({ name }) => spec.containers[0]?.env?.some((own) => own.name === name));
  return pods.filter((pod) => !isCurrent(pod)).map(({ metadata }) => metadata.name);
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
