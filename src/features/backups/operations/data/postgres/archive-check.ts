/**
 * Observes that the pods of a database can write to the bucket. PostgreSQL keeps each WAL file until they can.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.30.0: internal/cmd/manager/walarchive/cmd.go (the condition is
 * also true without an archive), pkg/specs/roles.go.
 */
import { redacted } from "../../../../../config/secret-text.ts";
import { observe } from "../../../../../model/observation.ts";
import { type Kubectl, readObject } from "../../../../../operations/clients/kubectl.ts";
import type { PodObject } from "../../../../../operations/clients/objects.ts";
import { Bucket } from "../../../../../operations/snapshots/bucket.ts";
import { requireWithin, tryUntil } from "../../../../../util/wait.ts";
import type { DataContext } from "../types.ts";
import { type Archiver, pendingPods, sidecarName } from "./archiver.ts";
import { checksumVariables, variablesFor, walKey } from "./barman.ts";
import { accessSecretName, type Database, databaseId, type Place, partsOf, query, readDatabase } from "./cluster.ts";

export interface ArchiveFailure {
  reason: string;
  /** `start` if the database has no pod that could have tried, and `image` if that is because of the sidecar. */
  cause: "archive" | "image" | "start";
}

/** Time for the pods to start or to restart, one at a time, in seconds. */
const restartSeconds = 960;

/** The part of that time after which an image that cannot be pulled ends the wait, because the database can be down. */
const pullSeconds = 120;

/** After a failure, PostgreSQL waits for a minute. */
const archiveSeconds = 180;

/** Returns the key of the last WAL file in a folder; undefined if it has none. */
export async function lastWal(folder: string, { access }: DataContext): Promise<string | undefined> {
  return (await new Bucket(access).list(`${folder}/wals/`)).findLast(({ key }) => !key.includes(".history"))?.key;
}

/**
 * Returns undefined once a new WAL file is in the bucket.
 * @param before result of {@link lastWal} before the archiver was set
 * @throws Error if Kubernetes or the bucket does not answer
 */
export async function archiveFailure(
  place: Place,
  archiver: Archiver,
  { folder, before }: { folder: string; before: string | undefined },
  context: DataContext,
): Promise<ArchiveFailure | undefined> {
  const read = async (): Promise<Database> => {
    const live = await readDatabase(place, context.kubectl);
    if (!live) throw new Error(`${databaseId(place)} no longer exists`);
    return live;
  };
  let outdated: string | undefined;
  for (let waited = 0; waited === 0 || (outdated && waited < restartSeconds); waited += pullSeconds) {
    [outdated] = await tryUntil(async () => outdatedParts(place, await read(), archiver, context), pullSeconds);
    // A failed pull only ends the wait early. Otherwise, the checks below report the outdated pods.
    const pull = outdated ? await observe(() => pullFailure(place, context.kubectl)) : undefined;
    if (pull?.isKnown && pull.value) return { reason: pull.value, cause: "image" };
  }
  if (outdated && !(await read()).status?.readyInstances) return { reason: outdated, cause: "start" };
  let segment: string | undefined;
  const [missing] = await tryUntil(async () => {
    segment ??= await switchWal(await read(), context.kubectl);
    return missingWal(folder, segment, context);
  }, archiveSeconds);
  if (!missing) return undefined;
  const [failure, last] = [failureIn(await read()), await lastWal(folder, context)];
  // Older files can be first in the queue, and a replica of another database cannot end a file.
  if (!outdated && !failure && last !== before) return undefined;
  return { reason: redacted(outdated ?? failure ?? missing), cause: "archive" };
}

/** Returns the error of the last attempt to archive; undefined if that has succeeded. */
export function failureIn(live: Database | undefined): string | undefined {
  return live?.status?.conditions?.find(({ reason }) => reason === "ContinuousArchivingFailing")?.message;
}

/** Returns whether the operator has stopped managing a database, because it does not reach a plugin. */
export function isBlocked(status: Database["status"]): boolean {
  return status?.phase?.includes("cannot proceed") ?? false;
}

async function pullFailure(place: Place, kubectl: Kubectl): Promise<string | undefined> {
  const states = (await pendingPods(place, kubectl)).flatMap(({ status }) => status?.initContainerStatuses ?? []);
  const sidecar = states.find(
    ({ name, state }) => name === sidecarName && /ImagePull/.test(state?.waiting?.reason ?? ""),
  );
  return (
    sidecar &&
    `its node cannot pull the image ${sidecar.image}; provide it, or set addons.cloudnative-pg-barman to false`
  );
}

/** Archives the current WAL file. */
export async function flushWal(live: Database, folder: string, context: DataContext): Promise<void> {
  const segment = await switchWal(live, context.kubectl);
  await requireWithin(90, () => missingWal(folder, segment, context));
}

/** Ends the current WAL file after a commit. PostgreSQL only replays to a time if it finds a later commit. */
async function switchWal(live: Database, kubectl: Kubectl): Promise<string> {
  const statements = [
    "SET synchronous_commit = local",
    "SELECT txid_current()",
    "SELECT pg_walfile_name(pg_switch_wal() - 1)",
  ];
  return (await query(live, kubectl, ...statements)).at(-1) ?? "";
}

async function missingWal(folder: string, segment: string, { access }: DataContext): Promise<string[]> {
  const files = await new Bucket(access).list(walKey(folder, segment));
  return files.length > 0 ? [] : [`the WAL file ${segment} is not in the bucket`];
}

/** A backup fails if its pod restarts or may not read the Secret yet, and CloudNativePG does not repeat it. */
async function outdatedParts(
  place: Place,
  { spec, status = {} }: Database,
  archiver: Archiver,
  { kubectl, access }: DataContext,
): Promise<string[]> {
  const phase = [status.phase ?? "CloudNativePG has not started it", status.phaseReason].filter(Boolean).join(": ");
  if (!status.readyInstances || isBlocked(status)) return [phase];
  const isPlugin = archiver === "plugin";
  const roles = ["roles.rbac.authorization.k8s.io", place.name, "--namespace", place.namespace];
  const [role, pods] = await Promise.all([
    isPlugin ? undefined : readObject<{ rules: { resourceNames?: string[] }[] }>(kubectl, ...roles),
    partsOf<PodObject>(place, kubectl, "pods", "cnpg.io/podRole=instance"),
  ]);
  if (role && !role.rules.some(({ resourceNames }) => resourceNames?.includes(accessSecretName(place))))
    return [`the Role ${place.name} does not allow the Secret yet`];
  const isCurrent = ({ spec: { initContainers = [], containers, volumes = [] } }: PodObject): boolean => {
    const sidecar = initContainers.find(({ name }) => name === sidecarName);
    const variables = (isPlugin ? sidecar : containers[0])?.env?.map(({ name }) => name) ?? [];
    const wanted = [...(spec.env ?? []), ...(isPlugin ? variablesFor(access) : [])].map(({ name }) => name);
    const hasAuthority = volumes.some(({ name }) => name === "barman-certificates");
    return (
      Boolean(sidecar) === isPlugin &&
      (hasAuthority || !isPlugin || !access.authority) &&
      wanted.every((name) => variables.includes(name)) &&
      checksumVariables.every(({ name }) => wanted.includes(name) || !variables.includes(name) || !access.objectLock)
    );
  };
  const [old] = pods.filter((pod) => !isCurrent(pod));
  if (old) return [`pod ${old.metadata.name} has not restarted: ${phase}`];
  // The last pod is absent for a moment while it restarts.
  return /upgrad|restart|switchover/i.test(status.phase ?? "") ? [phase] : [];
}
