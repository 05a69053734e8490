/** Reports bound PVCs of which no copy is left, each with the step that restores its data. */
import { cli, orrery } from "../../../../config/command-name.ts";
import type { KubeconfigText } from "../../../../model/kubeconfig.ts";
import { messageOf } from "../../../../model/message.ts";
import type { RunningCluster } from "../../../../operations/clients/cluster-description.ts";
import type { Kubectl } from "../../../../operations/clients/kubectl.ts";
import { LiveCluster, quick } from "../../../../operations/clients/live-cluster.ts";
import type { ClaimObject } from "../../../../operations/clients/objects.ts";
import { foreignText } from "../../../../operations/observed/platform/foreign-text.ts";
import type { Cause } from "../../../../operations/observed/platform/types.ts";
import { databaseOf, isTemporary } from "./coverage.ts";
import { erasedAnnotation } from "./erased-marks.ts";
import { describeUnmounted, type LostClaims, readLostClaims, unmountedGuide } from "./lost-claims.ts";
import { commandToRestore, isPlaceOf, itemId } from "./record.ts";
import type { BackupItem } from "./types.ts";

interface Backups {
  /** Name of the cluster in commands. */
  cluster: string;
  /** @default none */
  items?: readonly BackupItem[];
}

const guide = "docs/lost-nodes.md#restore-the-data";

interface Loss {
  cause: Cause;
  /** The item whose restore is the remedy. @default the remedy is another one */
  restore?: BackupItem;
}

/** Never throws: after a failed request, a cause is unknown. */
export function readLosses(cluster: RunningCluster, kubectl: Kubectl, backups: Backups): Promise<Loss[]> {
  return readLostClaims(cluster, kubectl).then(
    (seen) => lossesIn(seen, backups),
    (error: unknown) => [{ cause: unread("Kubernetes", messageOf(error)) }],
  );
}

/** Like {@link readLosses}, for a report. */
export async function readLostCauses(cluster: RunningCluster, kubectl: Kubectl, backups: Backups): Promise<Cause[]> {
  return (await readLosses(cluster, kubectl, backups)).map(({ cause }) => cause);
}

/** Like {@link readLostCauses}, with a short timeout for each request. @param kubeconfig text of the file */
export function readLostCausesWith(
  cluster: RunningCluster,
  kubeconfig: KubeconfigText,
  backups: Backups,
): Promise<Cause[]> {
  return readLostCauses(cluster, LiveCluster.at(kubeconfig, quick).kubectl, backups);
}

/** Returns the cause that only a restore of an item ends; undefined if the item has its data. */
export function lossOf(item: BackupItem, losses: readonly Loss[]): Cause | undefined {
  return losses.find(({ restore }) => restore && itemId(restore) === itemId(item))?.cause;
}

function lossesIn({ lost, unmounted, others, unread: silent }: LostClaims, backups: Backups): Loss[] {
  const losses = lost
    .filter(({ claim }) => !isTemporary(claim))
    .map(({ claim, nodes, hasLeft, mark }): Loss => {
      const { next: step, restore } = hintFor(claim, others, backups, mark?.since);
      // A VM on a host that is down keeps its disks, and so can a bare-metal machine.
      const first = hasLeft ? `unless you can still get the data from the disks, ${step}` : step;
      const accept = acceptanceOf(claim, backups.cluster, restore !== undefined);
      const [fate, next] = !mark
        ? ["and the files are gone", first]
        : mark.certainty === "certain"
          ? ["whose disk was replaced", `${first}; to keep the volume as it is, ${accept}`]
          : [
              "whose VM was created again, so it is empty unless its disk has survived",
              `check its files first: if they are intact, ${accept}; otherwise, ${first}`,
            ];
      const reason = `${nodes.length > 1 ? "all its copies were" : "its only copy was"} on ${nodes.join(", ")}, ${hasLeft ? "which the cluster no longer has" : fate}`;
      return { cause: { object: objectOf(claim), reason, next, state: "failed", addons: [] }, restore };
    });
  const next = `keep the PVC, and get the volume mounted again; see ${unmountedGuide}`;
  const hidden = unmounted
    .filter(({ claim }) => !isTemporary(claim))
    .map(
      (each): Cause => ({
        object: objectOf(each.claim),
        reason: describeUnmounted(each),
        next,
        state: "failed",
        addons: [],
      }),
    );
  const unknown = [...silent].map(([node, reason]) => unread(`Node ${node}`, reason));
  return [...losses, ...[...hidden, ...unknown].map((cause) => ({ cause }))];
}

/** Both commands record the decision, and `backup` also starts the schedule that has ended with the loss. */
function acceptanceOf({ metadata: { name, namespace } }: ClaimObject, cluster: string, hasBackups: boolean): string {
  const accept = `\`${cli("kubectl")} annotate pvc ${name} --namespace ${namespace} ${erasedAnnotation}-\``;
  return `run ${accept}, and then ${hasBackups ? orrery(`backup ${cluster}`) : orrery(`up ${cluster}`)}`;
}

function objectOf({ metadata }: ClaimObject): string {
  return `PersistentVolumeClaim ${metadata.namespace}/${metadata.name}`;
}

/**
 * A restore would take the instances that have survived back in time, so they come first.
 * @param since time after which the backups of the volume can be empty
 */
function hintFor(
  claim: ClaimObject,
  others: ClaimObject[],
  { cluster, items = [] }: Backups,
  since: string | undefined,
): Pick<Cause, "next"> & Pick<Loss, "restore"> {
  const { namespace, name } = claim.metadata;
  const ownerOf = (each: ClaimObject): BackupItem => {
    const database = databaseOf(each);
    const place = { kind: database ? "database" : "volume", namespace, name: database ?? each.metadata.name } as const;
    return items.find((item) => isPlaceOf(place, item)) ?? place;
  };
  const owner = ownerOf(claim);
  const remove = `\`${cli("kubectl")} delete pvc ${name} --namespace ${namespace} --wait=false\``;
  const hasSurvivor = others
    .filter(({ metadata, status }) => metadata.namespace === namespace && status?.phase === "Bound")
    .filter(({ metadata }) => !metadata.deletionTimestamp)
    // The WAL or a tablespace alone is not an instance.
    .filter(({ metadata }) => (metadata.labels?.["cnpg.io/pvcRole"] ?? "PG_DATA") === "PG_DATA")
    .map(ownerOf)
    .some((each) => each.kind === owner.kind && each.name === owner.name);
  if (hasSurvivor)
    return {
      next: `restore nothing, because another instance of ${owner.name} has a volume: run ${remove}, and delete its pod; see ${guide}`,
    };
  const at = (owner.kind === "volume" && since) || "latest";
  if (items.includes(owner)) return { next: `run \`${commandToRestore(cluster, owner, at)}\``, restore: owner };
  return {
    next: `the setting backup does not cover it: run ${remove}, delete its pods, and restore your own backup; see ${guide}`,
  };
}

function unread(object: string, failure: string): Cause {
  return {
    object,
    reason: `cannot check that the volumes on nodes have their data: ${foreignText().line(failure)}`,
    next: "run `status` again",
    state: "unknown",
    addons: [],
  };
}
