/** Proves that the data of a running cluster returns from the bucket, before its machines are deleted. */
import { messageOf } from "../../../facts/message.ts";
import { methodOf } from "../../../operations/backup/data/methods.ts";
import { itemId } from "../../../operations/backup/data/record.ts";
import type { BackupItem } from "../../../operations/backup/data/types.ts";
import { withDataContext } from "../../backup/data-context.ts";
import { drillData, drilledText } from "../../backup/drill-data.ts";
import type { ClusterCommand } from "../../picture/with-cluster.ts";

export function nameOfItem({ namespace, name }: Pick<BackupItem, "namespace" | "name">): string {
  return `${namespace}/${name}`;
}

export function discardHint(items: readonly Pick<BackupItem, "namespace" | "name">[]): string {
  return [...new Set(items.map((item) => `--discard ${nameOfItem(item)}`))].join(" ");
}

/** Takes a backup of each item, and restores it beside the original. @throws Error with the items that have failed */
export async function verifyBackups(found: ClusterCommand, discarded: readonly string[]): Promise<void> {
  const [saved, failed, problems] = [[] as BackupItem[], [] as BackupItem[], [] as string[]];
  await withDataContext(found, async (context) => {
    for (const item of context.items.filter((each) => !discarded.includes(nameOfItem(each)))) {
      try {
        if (!(await methodOf(item).protect(item, context))) continue;
        found.log(`backing up ${itemId(item)}`);
        await methodOf(item).backUp(item, context);
        saved.push(item);
      } catch (error) {
        failed.push(item);
        problems.push(`cannot back up ${itemId(item)}: ${messageOf(error)}`);
      }
    }
  });
  const drilled = saved.length > 0 && failed.length === 0 ? await drillData(found, saved.map(nameOfItem)) : [];
  for (const item of drilled) {
    if ("error" in item) {
      failed.push(item);
      problems.push(drilledText(item));
    } else found.log(`tested ${drilledText(item)}`);
  }
  if (failed.length === 0) return;
  const hint = `nothing was deleted; fix the cause, or to continue without a tested backup, add ${discardHint(failed)}`;
  throw new Error([...problems, hint].join("\n"));
}
