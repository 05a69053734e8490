/** Lists the data that a recovery restores or keeps, and what does not come back. Pure functions. */

import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import { commandToRestore, isPlaceOf, itemId } from "../../operations/data/record.ts";
import type { StepRecord } from "../../operations/data/step-record.ts";
import type { BackupItem } from "../../operations/data/types.ts";
import { noSnapshot } from "../commands.ts";
import type { DataList, DataReport, Fate, Journal } from "../recovery-file/records.ts";

export interface Before {
  cluster: string;
  journal: Journal;
  /** @default unknown */
  data?: DataList;
  /** Items that `up` restores if they have a backup. */
  items: BackupItem[];
  /** Downstream clusters with their items. */
  downstream: { name: string; items: BackupItem[] }[];
}

export interface ListedItem {
  /** Its name in the journal and in the report. */
  id: string;
  item: BackupItem;
  /** @default it is in the cluster of the stack */
  downstream?: string;
}

type Place = DataList["items"][number];
type Report = Required<Pick<DataReport, "restored" | "kept" | "missing">>;

export function itemsIn(plan: ClusterPlan | undefined): Pick<Before, "items" | "downstream"> {
  const clusters = plan?.managed ?? [];
  return {
    items: plan?.backups?.items ?? [],
    downstream: clusters.map(({ name, backups }) => ({ name, items: backups?.items ?? [] })),
  };
}

export function listItems({ items, downstream }: Pick<Before, "items" | "downstream">): ListedItem[] {
  return [{ name: undefined, items }, ...downstream].flatMap(({ name, items }) =>
    items.map((item) => ({ id: journalId(item, name), item, downstream: name })),
  );
}

function journalId(item: BackupItem, downstream?: string): string {
  return downstream === undefined ? itemId(item) : `${itemId(item)} of ${downstream}`;
}

/** Returns undefined for an entry of a report that is not an item. */
export function itemWith(id: string): ListedItem | undefined {
  const [, kind, namespace = "", name = "", downstream] =
    /^(volume|database|openbao|secret) ([^/ ]+)\/(\S+)(?: of (\S+))?$/.exec(id) ?? [];
  return kind ? { id, item: { kind: kind as BackupItem["kind"], namespace, name }, downstream } : undefined;
}

/** Returns the items that had scheduled backups at the last `up`. */
export function scheduledIn(steps: readonly StepRecord[]): string[] {
  return steps.flatMap(({ items, present = {}, downstream }) =>
    items.flatMap((item) => (itemId(item) in present ? journalId(item, downstream) : [])),
  );
}

/** Returns what the loss of the journal's nodes means for an item whose objects still exist. */
export function fateOf(item: BackupItem, places: readonly Place[] = [], { lostNodes, wipedNodes = [] }: Journal): Fate {
  const own = places.filter((place) => isPlaceOf(place, item));
  const isOnlyOn = (names: string[]): boolean => own.length > 0 && own.every((place) => isOnly(place, names));
  return isOnlyOn(wipedNodes) ? "erased" : isOnlyOn(lostNodes) ? "doubtful" : "kept";
}

/** Returns a journal that permits no deletion. */
export function inDoubt({ wipedNodes: _, fates, ...journal }: Journal): Journal {
  const entries = Object.entries(fates ?? {}).map(([id, fate]) => [id, fate === "erased" ? "doubtful" : fate]);
  return { ...journal, ...(fates && { fates: Object.fromEntries(entries) }) };
}

/** Returns the fate of an item: as it was observed, or else as the list in the recovery file predicts it. */
export function fateIn(
  { journal, data }: Pick<Before, "journal" | "data">,
  { id, item, downstream }: ListedItem,
): Fate {
  if (journal.etcd === noSnapshot) return "absent";
  return journal.fates?.[id] ?? (downstream ? "kept" : fateOf(item, data?.items, journal));
}

export function dataReportOf(before: Before): DataReport {
  const { journal, data } = before;
  const report: Report = { restored: [], kept: [], missing: [] };
  for (const listed of listItems(before)) addItem(report, listed, before);
  report.missing.push(...(journal.etcd === noSnapshot ? afterEmptyStart(before) : onLostNodes(before)));
  if (!data) report.missing.push({ item: "other PVCs and databases", reason: "the recovery file has no list of them" });
  const isLost = ([id]: [string, string]): boolean =>
    journal.fates?.[id] === "erased" || journal.fates?.[id] === "doubtful";
  const identities = Object.fromEntries(Object.entries(journal.identities ?? {}).filter(isLost));
  return { ...report, identities, ...(journal.etcd && { etcd: journal.etcd }) };
}

function addItem({ restored, kept, missing }: Report, listed: ListedItem, before: Before): void {
  const { cluster, journal, data } = before;
  const { id, item, downstream } = listed;
  const [fate, time] = [fateIn(before, listed), journal.backups[id]];
  const places = downstream ? [] : (data?.items.filter((place) => isPlaceOf(place, item)) ?? []);
  // VolSync skips an empty volume, and a database can have its own archive. The others are saved at once.
  const isSavedAtOnce = item.kind === "openbao" || item.kind === "secret";
  const wasScheduled = journal.scheduled?.includes(id) === true;
  const hadBackup = places.some(({ hasBackup }) => hasBackup) || (wasScheduled && isSavedAtOnce);
  const lose = (reason: string, isFailure: boolean): void =>
    void missing.push({ item: id, reason, ...(isFailure && { isFailure }) });

  if (fate === "kept") {
    if (!downstream && wasScheduled) kept.push({ item: id });
  } else if (item.startEmpty) lose(time ? "backup.startEmpty names it" : "it had no backup", false);
  else if (!time && journal.until) lose(`it has no backup from before ${journal.until}`, wasScheduled);
  else if (!time && hadBackup)
    lose("it had a backup, but the bucket has none; check the endpoint and the bucket", true);
  else if (!time) lose("it had no backup", false);
  else if (fate === "doubtful") {
    const steps = `${item.kind === "volume" ? "delete its PVC, and " : ""}run ${restoreCommand(cluster, listed, time)}`;
    lose(`it was only on lost nodes; if its data is gone, ${steps}`, true);
  } else restored.push({ item: id, time });
}

export function restoreCommand(stack: string, { item, downstream }: ListedItem, at: string): string {
  return commandToRestore(downstream ? `${stack}/${downstream}` : stack, item, at);
}

function afterEmptyStart(before: Before): Report["missing"] {
  const { journal, downstream } = before;
  const listed = listItems(before).map(({ id }) => id);
  const dropped = (journal.scheduled ?? []).filter((id) => !listed.includes(id));
  const droppedItems = dropped.flatMap((id) => itemWith(id) ?? []).filter(({ downstream }) => !downstream);
  const others = unlistedPlaces(before).filter((place) => !droppedItems.some(({ item }) => isPlaceOf(place, item)));
  return [
    ...dropped.map((item) => ({
      item,
      reason: "the stack file no longer has backups for it, so it is not restored; the bucket keeps them",
      isUnlisted: true,
    })),
    ...others.map((place) => ({
      item: itemId(place),
      reason: place.hasBackup
        ? "the setting backup does not cover it; check that its own backup was restored"
        : "it had no backup",
    })),
    ...downstream.map(({ name, items }) => ({
      item: `${items.length > 0 ? "any other data" : "data"} of the downstream cluster ${name}`,
      reason: items.length > 0 ? "its setting backup does not list it" : "Cluster API creates it empty",
    })),
    { item: "objects that are in neither Git nor the stack file", reason: "etcd has started empty" },
  ];
}

function onLostNodes(before: Before): Report["missing"] {
  const { lostNodes, etcd } = before.journal;
  const lost = unlistedPlaces(before).filter((place) => isOnly(place, lostNodes));
  return [
    ...lost.map((place) => ({
      item: itemId(place),
      reason: `it was only on ${place.nodes.join(", ")}${place.hasBackup ? "; restore its own backup" : ", and had no backup"}`,
    })),
    ...(etcd ? [{ item: "later changes of Kubernetes objects", reason: "etcd is from a snapshot" }] : []),
  ];
}

function unlistedPlaces({ data, items }: Before): Place[] {
  return data?.items.filter((place) => !items.some((item) => isPlaceOf(place, item))) ?? [];
}

function isOnly({ nodes }: Place, names: readonly string[]): boolean {
  return nodes.length > 0 && nodes.every((node) => names.includes(node));
}
