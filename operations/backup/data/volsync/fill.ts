/**
 * Restores a backup directly into a PVC. That needs no snapshot, which Longhorn would lose together with its temporary
 * volume. VolSync also reports success if it finds no backup, so only Restic's log proves a restore.
 * Source: github.com/backube/volsync, v0.16.0: mover-restic/entry.sh, internal/controller/mover/restic/logfilter.go.
 */
import { type Kubectl, readObject } from "../../../clients/kubectl.ts";
import type { ClaimObject, NodeObject, PodObject } from "../../../clients/objects.ts";
import { passwordOfFolder } from "../folders.ts";
import { passLabels } from "../hold.ts";
import { createMissing, mergeInto, placeOf, putObject } from "../objects.ts";
import { itemId } from "../record.ts";
import type { BackupItem, DataContext, RestorePoint } from "../types.ts";
import { nodeOf } from "./claims.ts";
import { apiVersion, cacheFor, type Mover } from "./mover.ts";
import { removeStaleLocks, repositoryFields, repositorySecret, snapshotsIn } from "./repository.ts";
import { prepareNamespace, type Saved } from "./schedule.ts";

export interface Filling {
  item: BackupItem;
  point: RestorePoint;
  saved: Saved;
  target: ClaimObject;
  mover: Mover;
  /** Whether to delete other files. Without root, that fails at a closed folder, such as `lost+found`. @default false */
  hasOldFiles?: boolean;
}

/** Returns the snapshots in the folder of a backup. @throws Error if that backup has expired */
export async function requirePoint(item: BackupItem, point: RestorePoint, context: DataContext): Promise<string[]> {
  const ids = (await snapshotsIn(point.folder, context)).map(({ id }) => id);
  if (ids.includes(point.id)) return ids;
  throw new Error(`the backup of ${itemId(item)} from ${point.time} no longer exists`);
}

/** Restores a backup into the target. It continues the job of an interrupted call. */
export async function fill(
  { item, point, saved, target, mover, hasOldFiles = false }: Filling,
  context: DataContext,
): Promise<void> {
  const { kubectl } = context;
  const ids = await requirePoint(item, point, context);
  const previous = ids.length - 1 - ids.indexOf(point.id);
  const { moverSecurityContext } = await prepareNamespace(item, context, async () => saved.user);
  const node = await usableNode(nodeOf(target) ?? nodeOf(saved.claim), kubectl);
  const manual = `${point.id}-${previous}-${target.metadata.uid}`;
  const earlier = await mover.read();
  if (earlier && (earlier.spec.trigger?.manual !== manual || "deletionTimestamp" in earlier.metadata))
    await mover.remove();
  await removeStaleLocks(point.folder, context);
  const password = await passwordOfFolder(point.folder, context);
  await putObject(kubectl, repositorySecret(mover.metadata, point.folder, { ...context, password }));
  const restic = {
    ...repositoryFields(mover.metadata.name, context),
    copyMethod: "Direct",
    destinationPVC: target.metadata.name,
    previous,
    enableFileDeletion: hasOldFiles,
    moverSecurityContext,
    moverPodLabels: passLabels,
    // The first pod decides where a local volume is, and all volumes of an application must be on its node.
    moverAffinity: node && !target.spec.volumeName ? affinityTo(node) : undefined,
    ...cacheFor(target),
  };
  const spec = { trigger: { manual }, restic };
  await createMissing(kubectl, { apiVersion, kind: "ReplicationDestination", metadata: mover.metadata, spec });
  const goal = `the restore of ${itemId(item)}${target.metadata.name === item.name ? "" : " into a temporary volume"}`;
  const log = await mover.finish(goal, context, (pod) => tolerate(pod, node, kubectl)).finally(() => mover.remove());
  const [, id] = /restoring <?snapshot ([0-9a-f]{8})/i.exec(log) ?? [];
  if (id === undefined)
    throw new Error(`${goal} has restored nothing: ${log.replaceAll("\n", "; ") || "it has no log"}`);
  // A copy of the bucket has other upload times, but Restic still finds the newest snapshot.
  if (id === point.id || (previous === 0 && ids.includes(id))) return;
  throw new Error(
    `${goal} has used snapshot ${id} instead of ${point.id}: a backup has just ended, or the bucket is a copy with other upload times`,
  );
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
async function tolerate(pod: PodObject, node: NodeObject | undefined, kubectl: Kubectl): Promise<void> {
  const { tolerations = [] } = pod.spec;
  const missing = (node?.spec?.taints ?? [])
    .filter(({ key }) => !key.startsWith("node.") && !tolerations.some((each) => each.key === key))
    .map(({ key }) => ({ key, operator: "Exists" }));
  if (missing.length > 0)
    await mergeInto(kubectl, placeOf(pod), { spec: { tolerations: [...tolerations, ...missing] } });
}
