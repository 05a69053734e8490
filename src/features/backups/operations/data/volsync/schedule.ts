/** The ReplicationSource of a volume. */
import { cli } from "../../../../../config/command-name.ts";
import { valueAt } from "../../../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../../../model/facts.ts";
import { readObject } from "../../../../../operations/clients/kubectl.ts";
import type { ClaimObject, SecurityContext } from "../../../../../operations/clients/objects.ts";
import { createMissing, mergeInto, putObject } from "../../../../../operations/clients/write-objects.ts";
import { chartSecretsIn, chartSecretsOf } from "../chart-secrets.ts";
import { retentionInDoubt } from "../doubt.ts";
import { folderOf, foldersOf, loadObjects, manifestOf, saveObjects } from "../folders.ts";
import { itemId } from "../record.ts";
import type { BackupItem, DataContext } from "../types.ts";
import { resultOf, snapshotClassFor, unbound } from "./claims.ts";
import { recordVerdicts } from "./completeness.ts";
import { apiVersion, cacheFor, isEmptyVolumeLog, Mover } from "./mover.ts";
import { allowRoot, applicationUser, securityContextOf } from "./mover-user.ts";
import { removeStaleLocks, repositoryFields, repositorySecret, snapshotsIn } from "./repository.ts";

/** Objects that a restore needs in addition to the files. */
export interface Saved {
  namespace: KubernetesObject;
  claim: ClaimObject;
  user?: SecurityContext;
  /** Of the chart that uses the volume. */
  secrets: KubernetesObject[];
}

export async function loadSaved(folder: string, context: DataContext): Promise<Saved> {
  const [namespace, claim, source, ...others] = await loadObjects(folder, context);
  if (!namespace || !claim) throw new Error(`the saved objects of ${folder} have no PersistentVolumeClaim`);
  const user = valueAt(source, ["spec", "restic", "moverSecurityContext"]) as SecurityContext | undefined;
  return { namespace, claim: claim as ClaimObject, user, secrets: chartSecretsIn(others, folder) };
}

/** Returns the namespace of an item, and the security context that its movers need there. */
export async function prepareNamespace(
  item: BackupItem,
  { kubectl }: DataContext,
  savedUser: () => Promise<SecurityContext | undefined>,
): Promise<{ namespace: KubernetesObject; moverSecurityContext: object }> {
  const namespace = await readObject<KubernetesObject>(kubectl, "namespace", item.namespace);
  if (!namespace) throw new Error(`the namespace of ${itemId(item)} does not exist`);
  if (await allowRoot(namespace, kubectl)) return { namespace, moverSecurityContext: securityContextOf() };
  const user = (await applicationUser(item, kubectl)) ?? (await savedUser());
  if (user) return { namespace, moverSecurityContext: securityContextOf(user) };
  throw new Error(
    `cannot find the owner of the files in ${itemId(item)}, and its namespace does not allow root; ` +
      "start a pod that mounts it and sets runAsUser, then retry",
  );
}

/** Creates or updates the source, and returns its folder. A new source starts a backup immediately. */
export async function schedule(item: BackupItem, claim: ClaimObject, context: DataContext): Promise<string> {
  const { kubectl, keepDays, keepAtLeast } = context;
  const snapshotClass = await snapshotClassFor(claim, kubectl);
  requireReadable(item, claim, snapshotClass);
  const { namespace, moverSecurityContext } = await prepareNamespace(item, context, async () => {
    const last = (await foldersOf(item, context)).at(-1);
    return last === undefined ? undefined : (await loadSaved(last, context)).user;
  });
  const mover = new Mover(item, "backup", kubectl);
  // The source ends with its PVC, so an empty PVC of the same name never writes to this folder.
  const owner = { apiVersion: "v1", kind: "PersistentVolumeClaim", name: item.name, uid: claim.metadata.uid };
  const metadata = { ...mover.metadata, ownerReferences: [owner] };
  const snapshots = await snapshotsIn(item, folderOf(item, claim, context), context);
  const within = snapshots.some(({ doubt }) => doubt === "open") ? retentionInDoubt : `${keepDays}d`;
  const restic = {
    ...repositoryFields(metadata.name, context),
    copyMethod: snapshotClass ? "Snapshot" : "Direct",
    volumeSnapshotClassName: snapshotClass,
    // Restic counts the days from its newest snapshot. `daily` would drop the earlier snapshots of a day.
    retain: { within, last: String(keepAtLeast) },
    moverSecurityContext,
    ...cacheFor(claim),
  };
  const spec = { sourcePVC: item.name, trigger: { schedule: context.schedule }, restic };
  const source = { apiVersion, kind: "ReplicationSource", metadata, spec };
  const objects = [
    manifestOf(namespace),
    unbound(claim),
    manifestOf(source),
    ...(await chartSecretsOf(claim, kubectl)),
  ];
  const folder = await saveObjects(item, claim, objects, context, resultOf(claim) === "restored");
  await putObject(kubectl, repositorySecret(metadata, folder, context));
  if (await createMissing(kubectl, source)) return folder;
  await recordVerdicts(folder, await mover.logs(), context.access);
  const unset = { runAsGroup: null, fsGroup: null, supplementalGroups: null };
  const replaced = { ...unset, ...JSON.parse(JSON.stringify(moverSecurityContext)) };
  await mergeInto(kubectl, mover.place, {
    metadata,
    spec: { ...spec, restic: { customCA: null, ...restic, moverSecurityContext: replaced } },
  });
  return folder;
}

/** Takes a backup that starts after this call. */
export async function backUpNow(
  item: BackupItem,
  claim: ClaimObject,
  context: DataContext,
): Promise<"empty" | undefined> {
  const { kubectl, progress, warn = progress } = context;
  const mover = new Mover(item, "backup", kubectl);
  const goal = `the backup of ${itemId(item)}`;
  const folder = folderOf(item, claim, context);
  const finish = (): Promise<string> =>
    mover.finish(goal, context).finally(async () => recordVerdicts(folder, await mover.logs(), context.access));
  await removeStaleLocks(item, folder, context);
  await finish();
  // A manual trigger disables the schedule, which an interrupted command would never enable again.
  const status = { lastSyncStartTime: new Date().toISOString().replace(/\.\d+/, "") };
  await mergeInto(kubectl, [...mover.place, "--subresource=status"], { status });
  const log = await finish();
  if (isEmptyVolumeLog(log)) {
    warn(`${itemId(item)} is empty, so it has no new backup`);
    return "empty";
  }
  if (!/snapshot \w+ saved/.test(log)) {
    throw new Error(`${goal} has saved no snapshot; see \`${cli("kubectl")} get ${mover.place.join(" ")} -o yaml\``);
  }
  return undefined;
}

function requireReadable(item: BackupItem, { spec }: ClaimObject, snapshotClass: string | undefined): void {
  const problem =
    spec.volumeMode === "Block"
      ? "Restic does not support volumeMode Block"
      : !snapshotClass && spec.accessModes?.includes("ReadWriteOncePod")
        ? "ReadWriteOncePod needs a storage with snapshots"
        : undefined;
  if (problem) throw new Error(`cannot back up ${itemId(item)}: ${problem}; remove it from backup.volumes`);
}
