/** Finds out which items exist in a cluster, and whether the operators that restore them run. */
import { valueAt } from "../../../../config/schema-tree.ts";
import { restoredAnnotation } from "../../../../model/annotated.ts";
import { failedWith } from "../../../../operations/clients/errors.ts";
import { type Kubectl, listType, readObject } from "../../../../operations/clients/kubectl.ts";
import { findObject } from "../../../../operations/clients/write-objects.ts";
import { requireWithin, tryUntil } from "../../../../util/wait.ts";
import { readHold } from "./hold.ts";
import { firstClaimName } from "./openbao/snapshots.ts";
import { itemId } from "./record.ts";
import type { BackupItem } from "./types.ts";
import { type Result, readClaim, resultOf } from "./volsync/claims.ts";

interface Live {
  metadata: { name: string; namespace: string; uid: string };
  status?: { phase?: string; readyReplicas?: number };
}

/** Custom resources with which each kind is backed up. */
const operatorTypes: Partial<Record<BackupItem["kind"], string>> = {
  volume: "replicationsources.volsync.backube",
  database: "clusters.postgresql.cnpg.io",
};

/** Time for Argo CD or Flux to install an operator and the storage before it, in seconds. */
const operatorSeconds = 1800;

/** Returns a text for each item that can be backed up, by its ID. It changes if the item is recreated or resized. */
export async function presentItems(items: readonly BackupItem[], kubectl: Kubectl): Promise<Record<string, string>> {
  const entries = [...Map.groupBy(items, ({ kind }) => kind)].map(async ([kind, ofKind]) => {
    const objects = await objectsOf(kind, ofKind, kubectl);
    return ofKind.flatMap((item) => {
      const live = objects.find(
        (each) => each?.metadata.name === item.name && each.metadata.namespace === item.namespace,
      );
      const size = valueAt(live, [
        "spec",
        ...(kind === "volume" ? ["resources", "requests", "storage"] : ["storage", "size"]),
      ]);
      return live ? [[itemId(item), [live.metadata.uid, size].join(" ").trim()] as const] : [];
    });
  });
  return Object.fromEntries((await Promise.all(entries)).flat());
}

/** How an item differs from the one whose backups `up` has scheduled. */
export type ItemChange =
  | { item: BackupItem; change: "missing" | "recreated" }
  | { item: BackupItem; change: "resized"; from: string; to: string };

/**
 * Compares items with an earlier result of {@link presentItems}. A restore schedules the backups of the object that it
 * creates, so such an object does not count as recreated.
 */
export async function changedItems(
  items: readonly BackupItem[],
  earlier: Record<string, string>,
  kubectl: Kubectl,
): Promise<ItemChange[]> {
  const known = items.filter((item) => itemId(item) in earlier);
  const present = await presentItems(known, kubectl);
  const changes = known.map(async (item): Promise<ItemChange[]> => {
    const [oldUid, from = ""] = earlier[itemId(item)]?.split(" ") ?? [];
    const [uid, to = ""] = present[itemId(item)]?.split(" ") ?? [];
    if (uid === undefined) return [{ item, change: "missing" }];
    if (uid !== oldUid && !(await isRestored(item, kubectl)) && !(await isKept(item, kubectl)))
      return [{ item, change: "recreated" }];
    return from === to ? [] : [{ item, change: "resized", from, to }];
  });
  return (await Promise.all(changes)).flat();
}

/** Time for Sveltos or Argo CD to create the data of a new downstream cluster, in seconds. */
const itemSeconds = 600;

/**
 * Like {@link presentItems}, but waits for missing items. It omits those that do not come in time.
 * @param awaited those that are being installed. @default all
 */
export async function awaitedItems(
  items: readonly BackupItem[],
  kubectl: Kubectl,
  log: (text: string) => void,
  awaited: readonly BackupItem[] = items,
): Promise<Record<string, string>> {
  let present: Record<string, string> | undefined;
  const unmet = await tryUntil(async () => {
    const found = await presentItems(items, kubectl);
    const missing = awaited.map(itemId).filter((id) => !(id in found));
    if (!present && missing.length > 0) log(`waiting up to ${itemSeconds} seconds for ${missing.join(", ")}`);
    present = found;
    return missing;
  }, itemSeconds);
  if (!present) throw new Error(unmet.join("; "));
  return present;
}

/** Returns whether a restore has left a volume alone, because it had files. */
export async function isKept(item: BackupItem, kubectl: Kubectl): Promise<boolean> {
  return item.kind === "volume" && (await volumeResult(item, kubectl)) === "kept";
}

/** Returns whether an item has got its data from a backup. */
export async function isRestored(item: BackupItem, kubectl: Kubectl): Promise<boolean> {
  const { kind, namespace, name } = item;
  if (kind === "volume") return (await volumeResult(item, kubectl)) === "restored";
  if (await readHold(item, { kubectl })) return false;
  const places = {
    database: ["clusters.postgresql.cnpg.io", name],
    openbao: ["persistentvolumeclaims", firstClaimName(item)],
    secret: ["secrets", name],
  };
  const live = await findObject(kubectl, ...places[kind], "--namespace", namespace);
  return live?.metadata.annotations?.[restoredAnnotation] !== undefined;
}

async function volumeResult(item: BackupItem, kubectl: Kubectl): Promise<Result | undefined> {
  const [claim, held] = await Promise.all([readClaim(item, kubectl), readHold(item, { kubectl })]);
  return claim && !claim.metadata.deletionTimestamp && !held ? resultOf(claim) : undefined;
}

async function objectsOf(
  kind: BackupItem["kind"],
  items: BackupItem[],
  kubectl: Kubectl,
): Promise<(Live | undefined)[]> {
  if (kind === "database") return listType<Live>(kubectl, "clusters.postgresql.cnpg.io");
  if (kind === "volume") {
    if (!(await hasOperatorType(kind, kubectl))) return [];
    return (await listType<Live>(kubectl, "persistentvolumeclaims")).filter(({ status }) => status?.phase === "Bound");
  }
  const type = kind === "secret" ? "secrets" : "statefulsets";
  return Promise.all(
    items.map(({ name, namespace }) => readObject<Live>(kubectl, type, name, "--namespace", namespace)),
  );
}

async function hasOperatorType(kind: BackupItem["kind"], kubectl: Kubectl): Promise<boolean> {
  const type = operatorTypes[kind];
  try {
    if (type) await kubectl("get", type, "--output", "name");
    return true;
  } catch (error) {
    if (failedWith(error, "missing-type")) return false;
    throw error;
  }
}

/** Waits for an operator that Pulumi does not install. @param deployments those that are known */
export function waitForOperator(
  { kind }: BackupItem,
  deployments: readonly { name: string; namespace: string }[],
  kubectl: Kubectl,
): Promise<void> {
  const hint = "check that Git has the files of `render`, and that Argo CD or Flux applies them";
  return requireWithin(operatorSeconds, async () => {
    if (!(await hasOperatorType(kind, kubectl))) return [`the cluster does not have ${operatorTypes[kind]}`, hint];
    for (const { name, namespace } of deployments) {
      const live = await readObject<Live>(kubectl, "deployments", name, "--namespace", namespace);
      if (!live?.status?.readyReplicas) return [`Deployment ${namespace}/${name} is not ready`, hint];
    }
    return [];
  });
}
