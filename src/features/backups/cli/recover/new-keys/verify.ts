/** Proves that the data of a running cluster returns from the bucket, before its machines are deleted. */

import type { ClusterCommand } from "../../../../../cli/context/with-cluster.ts";
import { decided } from "../../../../../model/guards.ts";
import { messageOf } from "../../../../../model/message.ts";
import { allowed, enforce, refused, type Verdict } from "../../../../../model/verdict.ts";
import { latestOf, unrelatedWarning } from "../../../operations/data/folders.ts";
import { methodOf } from "../../../operations/data/methods.ts";
import { isPlaceOf, itemId } from "../../../operations/data/record.ts";
import type { BackupItem, DataContext } from "../../../operations/data/types.ts";
import { withDataContext } from "../../data-context.ts";
import { drillData, drilledText } from "../../drill-data.ts";
import type { DataList } from "../../recovery-file/records.ts";

export function nameOfItem({ namespace, name }: Pick<BackupItem, "namespace" | "name">): string {
  return `${namespace}/${name}`;
}

export function discardHint(items: readonly Pick<BackupItem, "namespace" | "name">[]): string {
  return [...new Set(items.map((item) => `--discard ${nameOfItem(item)}`))].join(" ");
}

interface Failure {
  item: BackupItem;
  text: string;
}

/** Takes a backup of each item, and restores it beside the original. @throws Error with the items that have failed */
export async function verifyBackups(
  found: ClusterCommand,
  places: DataList["items"],
  discarded: readonly string[],
): Promise<void> {
  const { saved = [], failures = [] } =
    (await withDataContext(found, (context) => takeBackups(context.items, places, discarded, context))) ?? {};
  const drilled = saved.length > 0 && failures.length === 0 ? await drillData(found, saved.map(nameOfItem)) : [];
  for (const item of drilled) {
    // An empty volume can get files before it is deleted, so only a tested backup counts.
    if ("contents" in item) found.log(`tested ${drilledText(item)}`);
    else failures.push({ item, text: drilledText(item) });
  }
  enforce(backupsVerdict(failures));
}

export function backupsVerdict(failures: readonly Failure[]): Verdict {
  const discard = discardHint(failures.map(({ item }) => item));
  const hint = `nothing was deleted; fix the cause, or to continue without a tested backup, add ${discard}`;
  const problem = [...failures.map(({ text }) => text), hint].join("\n");
  return decided("new-keys-backups", failures.length > 0 ? refused(problem) : allowed);
}

/**
 * Returns the items whose backups need a test. A discarded one still gets a backup if it can: the recovery restores it,
 * and the user can have meant another kind of item with the same name.
 */
export async function takeBackups(
  items: readonly BackupItem[],
  places: DataList["items"],
  discarded: readonly string[],
  context: DataContext,
): Promise<{ saved: BackupItem[]; failures: Failure[] }> {
  const [saved, failures] = [[] as BackupItem[], [] as Failure[]];
  for (const item of items) {
    const isNeeded = !discarded.includes(nameOfItem(item));
    try {
      if ((await takeBackup(item, places, context)) && isNeeded) saved.push(item);
    } catch (error) {
      const text = `cannot back up ${itemId(item)}: ${messageOf(error)}`;
      if (isNeeded) failures.push({ item, text });
      else (context.warn ?? context.progress)(text);
    }
  }
  return { saved, failures };
}

/** Returns false if the item has no data. */
async function takeBackup(item: BackupItem, places: DataList["items"], context: DataContext): Promise<boolean> {
  const method = methodOf(item);
  if (!(await method.protect(item, context))) {
    if (item.kind !== "openbao" || !places.some((place) => isPlaceOf(place, item))) return false;
    throw new Error("it has volumes, but its StatefulSet is missing, or its restore has not finished");
  }
  context.progress(`backing up ${itemId(item)}`);
  await method.backUp(item, context);
  // For the other kinds, the drill notices that a recovery would not use the new backup.
  const points = item.kind === "secret" ? await method.list(item, context) : [];
  const latest = latestOf(points);
  if (latest && points.some(({ time }) => time > latest.time)) throw new Error(unrelatedWarning(item, latest));
  return true;
}
