import { latestWithRival } from "./doubt.ts";
import { creationOf, latestOf } from "./folders.ts";
import { onOneLine } from "./lines.ts";
import type { BackupItem, DataContext, RestorePoint } from "./types.ts";

/**
 * Returns the backup that a lost item gets: the latest one, or the last one before `until`. A database is replayed to that
 * time. A Secret only has its current value, which an earlier backup of a volume also needs.
 * @throws Error if two clusters have written the backups, and `line` does not choose one
 */
export function pointFor(
  item: BackupItem,
  all: readonly RestorePoint[],
  { until, line }: Pick<DataContext, "until" | "line">,
): RestorePoint | undefined {
  const points = onOneLine(item, all, line);
  if (until === undefined) return latestWithRival(points);
  const isLater = ({ folder, time }: RestorePoint): boolean =>
    Date.parse((item.kind === "secret" && creationOf(folder)) || time) > Date.parse(until);
  const before = latestWithRival(points.filter((point) => !isLater(point)));
  if (!before) return item.kind === "secret" ? latestOf(points) : undefined;
  const canReplay = item.kind === "database" && points.some((each) => each.folder === before.folder && isLater(each));
  return canReplay ? { ...before, id: "", time: until } : before;
}
