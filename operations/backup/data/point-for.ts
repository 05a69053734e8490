import { latestOf } from "./folders.ts";
import type { BackupItem, DataContext, RestorePoint } from "./types.ts";

/**
 * Returns the backup that a lost item gets: the latest one, or the last one before `until`. A database is replayed to that
 * time. A Secret only has its current value, which an earlier backup of a volume also needs.
 */
export function pointFor(
  item: Pick<BackupItem, "kind">,
  points: readonly RestorePoint[],
  { until }: Pick<DataContext, "until">,
): RestorePoint | undefined {
  if (until === undefined) return latestOf(points);
  const isLater = ({ time }: RestorePoint): boolean => Date.parse(time) > Date.parse(until);
  const before = latestOf(points.filter((point) => !isLater(point)));
  if (!before) return item.kind === "secret" ? latestOf(points) : undefined;
  const canReplay = item.kind === "database" && points.some((each) => each.folder === before.folder && isLater(each));
  return canReplay ? { ...before, id: "", time: until } : before;
}
