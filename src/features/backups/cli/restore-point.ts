/** The option `--at` of `restore`. */
import { z } from "zod";
import { UsageError } from "../../../cli/command-line/arguments.ts";
import { latestWithRival } from "../operations/data/doubt.ts";
import { endOfWal } from "../operations/data/postgres/barman.ts";
import { itemId } from "../operations/data/record.ts";
import type { BackupItem, RestorePoint } from "../operations/data/types.ts";

export function shownTime({ time }: RestorePoint): string {
  return new Date(time).toISOString().replace(/\.\d+/, "");
}

/**
 * Returns the last backup at or before a time. A database is replayed to the time itself. Only its ID or its exact time
 * selects a backup that is in doubt; otherwise, it becomes the `rival` of the last good one.
 * @param at `latest`, an ID or a time
 */
export function choosePoint(item: BackupItem, points: readonly RestorePoint[], at: string): RestorePoint {
  const [oldest] = points;
  if (!oldest) {
    const way = "; if its disk is lost, it can only start empty: see docs/lost-nodes.md#restore-the-data";
    throw new Error(`${itemId(item)} has no backups${item.kind === "volume" ? way : ""}`);
  }
  const listed =
    at === "latest"
      ? latestWithRival(points)
      : points.findLast((each) => [each.id, each.time, shownTime(each)].includes(at));
  if (listed) return listed;
  if (at === "latest") throw new UsageError(`all backups of ${itemId(item)} lack files; choose one by its ID`);
  const atMs = timeOf(at);
  const before = points.findLast(({ time, isIncomplete }) => !isIncomplete && Date.parse(time) <= atMs);
  if (!before) {
    throw new UsageError(
      `--at must not be before the oldest backup of ${itemId(item)}, ${shownTime(oldest)}, got "${at}"`,
    );
  }
  if (before.doubt === "open") return latestWithRival(points.slice(0, points.indexOf(before) + 1)) ?? before;
  const hasEnded = before.id === endOfWal && before !== points.at(-1);
  return item.kind !== "database" || hasEnded ? before : { ...before, id: "", time: new Date(atMs).toISOString() };
}

/** A time without its zone could be meant as local or as UTC. */
export function timeOf(at: string, others: string = "latest, the ID of a backup, or "): number {
  const text = at.replace(" ", "T").replace(/(T\d\d:\d\d)(?=[Z+-])/, "$1:00");
  if (!z.iso.datetime({ offset: true }).safeParse(text).success) {
    throw new UsageError(
      `--at must be ${others}a time with its zone such as 2026-05-04T13:30Z or 2026-05-04T15:30+02:00, got "${at}"`,
    );
  }
  if (Date.parse(text) > Date.now()) throw new UsageError(`--at must be in the past, got "${at}"`);
  return Date.parse(text);
}
