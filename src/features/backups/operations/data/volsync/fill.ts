/**
 * Restores a backup directly into a PVC. That needs no snapshot, which Longhorn would lose together with its temporary
 * volume. VolSync also reports success if it finds no backup, so only Restic's log proves a restore.
 * Source: github.com/backube/volsync, v0.16.0: mover-restic/entry.sh, internal/controller/mover/restic/logfilter.go.
 */
import { type Kubectl, readObject } from "../../../../../operations/clients/kubectl.ts";
import type { ClaimObject, NodeObject, PodObject } from "../../../../../operations/clients/objects.ts";
import { createMissing, mergeInto, placeOf, putObject } from "../../../../../operations/clients/write-objects.ts";
import { passwordOfFolder } from "../folders.ts";
import { passLabels } from "../hold.ts";
import { itemId } from "../record.ts";
import type { BackupItem, DataContext, RestorePoint } from "../types.ts";
import { nodeOf } from "./claims.ts";
import { apiVersion, cacheFor, type Mover } from "./mover.ts";
import { removeStaleLocks, repositoryFields, repositorySecret, type Snapshot, snapshotsIn } from "./repository.ts";
import { prepareNamespace, type Saved } from "./schedule.ts";

type Toleration = { key: string; operator: "Exists" };

export interface Filling {
  item: BackupItem;
  point: RestorePoint;
  saved: Saved;
  target: ClaimObject;
  mover: Mover;
  /** Whether to delete other files. Without root, that fails at a closed folder, such as `lost+found`. @default false */
  hasOldFiles?: boolean;
  /** Returns whether the target still exists. It runs during all waits. */
  isCurrent: () => Promise<boolean>;
}

/** @throws Error if the backup has expired */
export async function requirePoint(item: BackupItem, point: RestorePoint, context: DataContext): Promise<Snapshot> {
  const found = (await snapshotsIn(item, point.folder, context)).find(({ id }) => id === point.id);
  if (found) return found;
  throw new Error(`the backup of ${itemId(item)} from ${point.time} no longer exists`);
}

/**
 * Restores a backup into the target. It continues the job of an interrupted call.
 * @returns false if the target is deleted in the meantime
 */
export async function fill(filling: Filling, context: DataContext): Promise<boolean> {
  const { item, point, saved, target, mover, hasOldFiles = false, isCurrent } = filling;
  const { kubectl } = context;
  const { startTime } = await requirePoint(item, point, context);
  const { moverSecurityContext } = await prepareNamespace(item, context, async () => saved.user);
  const { affinity, tolerations } = await placementFor(filling, kubectl);
  const manual = `${point.id}-${target.metadata.uid}`;
  const earlier = await mover.read();
  if (earlier && (earlier.spec.trigger?.manual !== manual || "deletionTimestamp" in earlier.metadata))
    await mover.remove();
  await removeStaleLocks(item, point.folder, context);
  const password = await passwordOfFolder(point.folder, context);
  await putObject(kubectl, repositorySecret(mover.metadata, point.folder, { ...context, password }));
  const restic = {
    ...repositoryFields(mover.metadata.name, context),
    copyMethod: "Direct",
    destinationPVC: target.metadata.name,
    // VolSync cannot name a snapshot. It takes the last one that has started by this second.
    restoreAsOf: startTime.replace(/\.\d+/, ""),
    enableFileDeletion: hasOldFiles,
    moverSecurityContext,
    moverPodLabels: passLabels,
    moverAffinity: affinity,
    ...cacheFor(target),
  };
  const spec = { trigger: { manual }, restic };
  await createMissing(kubectl, { apiVersion, kind: "ReplicationDestination", metadata: mover.metadata, spec });
  const goal = `the restore of ${itemId(item)}${target.metadata.name === item.name ? "" : " into a temporary volume"}`;
  const onPending = (pod: PodObject): Promise<void> => tolerate(pod, tolerations, kubectl);
  const log = await mover.finish(goal, context, { onPending, isWanted: isCurrent }).finally(() => mover.remove());
  if (!(await isCurrent())) return false;
  const [, id] = /restoring <?snapshot ([0-9a-f]{8})/i.exec(log) ?? [];
  if (id === undefined)
    throw new Error(`${goal} has restored nothing: ${log.replaceAll("\n", "; ") || "it has no log"}`);
  if (id === point.id) return true;
  throw new Error(`${goal} has used snapshot ${id} instead of ${point.id}, which is probably damaged`);
}

/** The first pod decides where a local volume is, and all volumes of an application must be on its node. */
export async function placementFor(
  { target, saved }: Filling,
  kubectl: Kubectl,
): Promise<{ affinity?: object; tolerations: Toleration[] }> {
  const node = await usableNode(nodeOf(target) ?? nodeOf(saved.claim), kubectl);
  const taints = (node?.spec?.taints ?? []).filter(({ key }) => !key.startsWith("node."));
  return {
    affinity: node && !target.spec.volumeName ? affinityTo(node) : undefined,
    tolerations: taints.map(({ key }) => ({ key, operator: "Exists" })),
  };
}

async function usableNode(name: string | undefined, kubectl: Kubectl): Promise<NodeObject | undefined> {
  const node = name === undefined ? undefined : await readObject<NodeObject>(kubectl, "node", name);
  const isLost = node?.spec?.taints?.some(({ key }) => key === "node.kubernetes.io/unreachable");
  return isLost || node?.spec?.unschedulable ? undefined : node;
}

function affinityTo({ metadata }: NodeObject): object {
  const matchFields = [{ key: "metadata.name", operator: "In", values: [metadata.name] }];
  return { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchFields }] } } };
}

/** Admits a mover to the volume's node. VolSync only copies tolerations from a pod that uses the volume. */
async function tolerate(pod: PodObject, needed: readonly Toleration[], kubectl: Kubectl): Promise<void> {
  const { tolerations = [] } = pod.spec;
  const missing = needed.filter(({ key }) => !tolerations.some((each) => each.key === key));
  if (missing.length > 0)
    await mergeInto(kubectl, placeOf(pod), { spec: { tolerations: [...tolerations, ...missing] } });
}
