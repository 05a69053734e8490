/**
 * Creates a database from a backup.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.30.0: pkg/management/postgres/restore.go,
 * internal/webhook/v1/cluster_webhook.go (a database has one bootstrap method, which can change),
 * internal/controller/cluster_restore.go (a new database adopts PVCs with its name instead of restoring).
 */

import { restoredAnnotation } from "../../../../../model/annotated.ts";
import { optionalDetail } from "../../../../../model/observation.ts";
import type { Kubectl } from "../../../../../operations/clients/kubectl.ts";
import type { PodObject } from "../../../../../operations/clients/objects.ts";
import { createMissing } from "../../../../../operations/clients/write-objects.ts";
import { requireWithin } from "../../../../../util/wait.ts";
import { passLabels } from "../hold.ts";
import type { DataContext, RestorePoint } from "../types.ts";
import { availableArchiver, recoverySource } from "./archiver.ts";
import { targetOf, variablesFor } from "./barman.ts";
import { clusterType, type Database, databaseId, type Place, partsOf, patchDatabase, readDatabase } from "./cluster.ts";
import { type Transfer, waitForTransfer } from "./transfer.ts";

const source = "orrery-backup";

/** The job itself only fails after ten minutes of attempts. */
const attempts = 2;

interface LogLine {
  msg?: string;
  error?: string;
  record?: { error_severity?: string; user_name?: string; message?: string };
}

/** Returns whether Orrery has created a database, and has not handed it to its owner. */
export function isRecovering({ spec }: Database): boolean {
  return spec.bootstrap?.recovery?.source === source;
}

export async function startRecovery(
  place: Place,
  saved: Database,
  point: RestorePoint,
  context: DataContext,
): Promise<void> {
  const { kubectl, access } = context;
  const { managedFields: _, ...metadata } = saved.metadata;
  const [{ database, owner, secret } = {}] = Object.values(saved.spec.bootstrap ?? {});
  const recovery = { source, database, owner, secret, recoveryTarget: await targetOf(point, access) };
  await requireWithin(600, async () => {
    const claims = await partsOf(place, kubectl, "persistentvolumeclaims");
    return claims.map(({ metadata }) => `cannot restore ${databaseId(place)}: its PVC ${metadata.name} still exists`);
  });
  const archiver = await availableArchiver(context);
  const origin = { name: source, ...(await recoverySource(saved, archiver, point.folder, context)) };
  const externalClusters = [...(saved.spec.externalClusters ?? []), origin];
  const env = archiver === "plugin" || access.objectLock ? undefined : variablesFor(access);
  const object = {
    ...saved,
    metadata: {
      ...metadata,
      labels: { ...metadata.labels, ...passLabels },
      annotations: { ...metadata.annotations, [restoredAnnotation]: point.folder },
    },
    spec: { env, ...saved.spec, bootstrap: { recovery }, externalClusters },
  };
  // The webhook of a new operator answers later than its pod is ready.
  await requireWithin(120, async () => void (await createMissing(kubectl, object)));
}

/** @throws Error that begins with `failure` */
export function waitForRecovery(place: Place, failure: string, kubectl: Kubectl): Promise<void> {
  return waitForTransfer(failure, () => recoveryOf(place, kubectl));
}

/** Returns undefined once the primary is ready. A recovery that has failed has never accepted a connection. */
export async function recoveryOf(place: Place, kubectl: Kubectl): Promise<Transfer | undefined> {
  const live = await readDatabase(place, kubectl);
  if (!live) return { state: "failed", text: "another tool has deleted it, such as a Kustomization with force: true" };
  const { status } = live;
  if (status?.readyInstances) return undefined;
  const pods = await partsOf<PodObject>(place, kubectl, "pods", "cnpg.io/jobRole=full-recovery");
  const inPhase = (phase: string): PodObject[] => pods.filter((pod) => pod.status?.phase === phase);
  const reasons = inPhase("Pending")[0]?.status?.conditions?.map(({ message }) => message) ?? [];
  const text = [status?.phase ?? "CloudNativePG has not started it", status?.phaseReason, ...new Set(reasons)]
    .filter(Boolean)
    .join(": ");
  if (inPhase("Running").length > 0) return { state: "running", text };
  const failed = inPhase("Failed")[attempts - 1];
  if (!failed || inPhase("Succeeded").length > 0) return { state: "waiting", text };
  // The plugin runs Barman in a sidecar.
  const pod = [failed.metadata.name, "--namespace", place.namespace];
  const log = (await optionalDetail(kubectl("logs", ...pod, "--all-containers", "--tail=200"))) ?? "";
  return { state: "failed", text: reasonIn(log) ?? `pod ${failed.metadata.name} has failed` };
}

/**
 * Gives a restored database its earlier fields and their managers. Otherwise, the webhook would refuse the owner's
 * `initdb`, and the owner could only change a field by force, and remove none.
 */
export async function handOver(place: Place, { metadata, spec }: Database, kubectl: Kubectl): Promise<void> {
  const { bootstrap, externalClusters = null } = spec;
  const own = bootstrap?.recovery;
  // A merge patch keeps the fields that it does not name.
  const recoveryTarget = own?.recoveryTarget
    ? { backupID: null, targetImmediate: null, targetTime: null, ...own.recoveryTarget }
    : null;
  const recovery = own ? { source: null, ...own, recoveryTarget } : null;
  const labels = Object.fromEntries(Object.keys(passLabels).map((label) => [label, null]));
  await patchDatabase(place, kubectl, {
    metadata: { labels },
    spec: { bootstrap: { ...bootstrap, recovery }, externalClusters },
  });
  // A request that changes a field takes it from its managers.
  await patchDatabase(place, kubectl, { metadata: { managedFields: metadata.managedFields } });
}

/** Deletes a database with its volumes. */
export async function deleteDatabase({ namespace, name }: Place, kubectl: Kubectl): Promise<void> {
  await kubectl("delete", clusterType, name, "--namespace", namespace, "--ignore-not-found", "--timeout=600s");
}

/** Returns the error of PostgreSQL or Barman in a log, or else that of the instance manager. */
function reasonIn(log: string): string | undefined {
  const lines = log.split("\n").flatMap((line): LogLine[] => {
    try {
      return [{ ...JSON.parse(line) }];
    } catch {
      return [];
    }
  });
  // Refused connections are also fatal.
  const fatal = lines.find(({ record }) => /FATAL|PANIC/.test(record?.error_severity ?? "") && !record?.user_name);
  return (
    fatal?.record?.message ??
    lines.find(({ msg }) => msg?.includes("ERROR:"))?.msg ??
    lines.findLast(({ error }) => error)?.error
  );
}
