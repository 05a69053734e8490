/** Takes snapshots of OpenBAO, on a schedule and on request. */

import { restoredAnnotation } from "../../../../../model/annotated.ts";
import type { KubernetesObject } from "../../../../../model/facts.ts";
import { readObject } from "../../../../../operations/clients/kubectl.ts";
import { putObject } from "../../../../../operations/clients/write-objects.ts";
import { latestOf, manifestOf, noteReplaced, saveObjects, unrelatedWarning } from "../folders.ts";
import { readHold } from "../hold.ts";
import { itemId } from "../record.ts";
import type { BackupItem, DataContext } from "../types.ts";
import { backupJob, backupName, credentialsOf, serverPodOf, tokenSecretName } from "./jobs.ts";
import { loginHint, runJob, startJob } from "./run-job.ts";
import { claimsOf, firstClaim, listSnapshots } from "./snapshots.ts";

interface Servers {
  folder: string;
  /** Of the job that takes a snapshot. */
  spec: object;
  /** True if they were restored, or may start empty. */
  isSuccessor: boolean;
}

const folderAnnotation = "orrery/backup-folder";

export async function protect(item: BackupItem, context: DataContext): Promise<boolean> {
  const { kubectl, schedule, warn = context.progress } = context;
  const { name, namespace } = item;
  const read = (type: string, own: string) =>
    readObject<KubernetesObject>(kubectl, type, own, "--namespace", namespace);
  const found = await recordServers(item, context);
  if (!found) return false;
  const { folder, spec } = found;
  const points = await listSnapshots(item, context);
  const isNew = (await read("cronjob", backupName(item)))?.metadata.annotations?.[folderAnnotation] !== folder;
  if (
    points.length === 0 &&
    !(await read("secret", `${name}-admin`)) &&
    !(await read("secret", tokenSecretName(item)))
  ) {
    warn(`${itemId(item)} has no backups until their job has a login; ${loginHint(item, context)}`);
  } else if (isNew) await startJob(item, "first-backup", spec, context);
  for (const object of credentialsOf(item, context)) await putObject(kubectl, object);
  await putObject(kubectl, {
    apiVersion: "batch/v1",
    kind: "CronJob",
    metadata: { name: backupName(item), namespace, annotations: { [folderAnnotation]: folder } },
    spec: { schedule, timeZone: "Etc/UTC", concurrencyPolicy: "Forbid", jobTemplate: { spec } },
  });
  // Until now, the CronJob has written to the folder of the replaced servers.
  if (found.isSuccessor) await noteReplaced(item, folder, await listSnapshots(item, context), context);
  const latest = latestOf(points);
  const isAccepted = isNew && found.isSuccessor;
  if (latest && latest !== points.at(-1) && !isAccepted) warn(unrelatedWarning(item, latest));
  return true;
}

export async function backUp(item: BackupItem, context: DataContext): Promise<undefined> {
  const found = await recordServers(item, context);
  if (!found) throw new Error(`${itemId(item)} does not exist, or its restore has not finished`);
  // An expired token would make the hint's command fail, and a used one is no longer needed.
  await runJob(item, "manual-backup", found.spec, context).finally(() =>
    context.kubectl("delete", "secret", tokenSecretName(item), "--namespace", item.namespace, "--ignore-not-found"),
  );
}

/**
 * Saves what a restore needs, and returns the folder with its job; undefined without servers, and during a restore.
 * The unseal key is not saved, so the bucket and the password do not open a snapshot.
 */
async function recordServers(item: BackupItem, context: DataContext): Promise<Servers | undefined> {
  const [namespace, set, [claim], held] = await Promise.all([
    readObject<KubernetesObject>(context.kubectl, "namespace", item.namespace),
    readObject<KubernetesObject>(context.kubectl, "statefulset", item.name, "--namespace", item.namespace),
    claimsOf(item, context),
    readHold(item, context),
  ]);
  if (!namespace || !set || !claim || held) return undefined;
  const server = serverPodOf(set);
  const objects = [
    manifestOf(namespace),
    firstClaim(item, claim.spec),
    { ...manifestOf(set), spec: { template: { spec: server } } },
  ];
  const folder = await saveObjects(item, claim, objects, context);
  const isSuccessor = Boolean(item.startEmpty || claim.metadata.annotations?.[restoredAnnotation]);
  return { folder, isSuccessor, spec: backupJob(item, server, folder, context) };
}
