/** The part of `drill` that restores volumes, databases and OpenBAO beside their originals. */

import { UsageError } from "../../../cli/command-line/arguments.ts";
import type { ClusterCommand } from "../../../cli/context/with-cluster.ts";
import { orrery } from "../../../config/command-name.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import { clusterTimeMs } from "../../../model/cluster-time.ts";
import { messageOf } from "../../../model/message.ts";
import { latestOf } from "../operations/data/folders.ts";
import { methodOf } from "../operations/data/methods.ts";
import { type DataBackups, itemId } from "../operations/data/record.ts";
import type { BackupItem, DataContext } from "../operations/data/types.ts";
import { Mover } from "../operations/data/volsync/mover.ts";
import { withDataContext } from "./data-context.ts";
import { dataStatus } from "./data-status.ts";

type Outcome = { time: string; contents: string; seconds: number } | { skipped: string } | { error: string };

export type DrilledItem = Pick<BackupItem, "kind" | "namespace" | "name"> & Outcome;

/**
 * Tests one item at a time, because each copy needs the space of its original.
 * @param only `namespace/name`; empty for all items
 */
export async function drillData(found: ClusterCommand, only: readonly string[]): Promise<DrilledItem[]> {
  const results = await withDataContext(found, async (context) => {
    const drilled: DrilledItem[] = [];
    for (const item of chosenItems(context.items, only)) {
      const { kind, namespace, name } = item;
      const outcome = await drillItem(hintedStack(found.clusterState.stack.name), item, context).catch((error) => ({
        error: messageOf(error),
      }));
      drilled.push({ kind, namespace, name, ...outcome });
    }
    return drilled;
  });
  if (!results) chosenItems([], only);
  return results ?? [];
}

export function drilledText(item: DrilledItem): string {
  if ("error" in item) return `${itemId(item)}: failed: ${item.error}`;
  if ("skipped" in item) return `${itemId(item)}: not tested: ${item.skipped}`;
  return `${itemId(item)}: restored ${item.contents} from ${item.time} in ${item.seconds} s`;
}

/** @param only values of `--item`; none selects all. @throws UsageError for an unknown one */
export function chosenItems(items: readonly BackupItem[], only: readonly string[]): BackupItem[] {
  const nameOf = ({ namespace, name }: BackupItem): string => `${namespace}/${name}`;
  const unknown = only.find((name) => !items.map(nameOf).includes(name));
  if (unknown === undefined) return items.filter((item) => only.length === 0 || only.includes(nameOf(item)));
  throw new UsageError(`--item "${unknown}" has no backups; available: ${items.map(nameOf).join(", ") || "none"}`);
}

/** @throws Error also for a backup that `status` warns about, such as an old one */
async function drillItem(stack: string, item: BackupItem, context: DataContext & DataBackups): Promise<Outcome> {
  const startedMs = performance.now();
  const points = await methodOf(item).list(item, context);
  const point = latestOf(points);
  if (!point) return withoutBackup(stack, item, context, clusterTimeMs());
  const listed = { ...context, stack, items: [item], pointsOf: async () => points };
  const problem = (await dataStatus(undefined, listed, clusterTimeMs())).items[0]?.problem;
  if (problem) throw new Error(problem);
  const contents = await methodOf(item).drill(item, point, context);
  return { time: point.time, contents, seconds: Math.ceil((performance.now() - startedMs) / 1000) };
}

/**
 * VolSync saves no snapshot of an empty volume, so another `backup` would not help.
 * @throws Error unless a recent backup job has found the volume empty
 */
export async function withoutBackup(
  stack: string,
  item: BackupItem,
  { kubectl, maxAgeHours }: Pick<DataContext & DataBackups, "kubectl" | "maxAgeHours">,
  nowMs: number,
): Promise<Outcome> {
  const time = item.kind === "volume" ? await new Mover(item, "backup", kubectl).foundEmptyAt() : undefined;
  if (time && nowMs - Date.parse(time) <= maxAgeHours * 3_600_000)
    return { skipped: `it was empty at ${time}, and empty volumes get no backup` };
  throw new Error(`it has no backup; run \`${orrery(`backup ${stack}`)}\``);
}
