/**
 * Notices two clusters that back up the same item, such as production and a copy that was recovered while it still ran.
 * An incarnation that replaces others notes which of their backups it has seen, so no clock is involved:
 *
 *     data/<cluster>/<kind>/<namespace>/<name>/seen/<name of its saved objects>.txt
 *
 * A later backup of those is *contested*: either line of backups can be the right one.
 */
import { basename, dirname } from "node:path/posix";
import { orrery } from "../../../../config/command-name.ts";
import { hintedStack } from "../../../../config/hint-context.ts";
import { Bucket } from "../../../../operations/snapshots/bucket.ts";
import { itemId } from "./record.ts";
import type { BackupItem, DataContext, Line, RestorePoint } from "./types.ts";

type Context = Pick<DataContext, "access">;

/** The newest backups of two clusters. `earlier` is from the one that had the item first. */
type Lines = Record<Line, RestorePoint>;

/** Returns the backups that an incarnation has seen; undefined if it has no note. @param key of its saved objects */
export async function readSeen(key: string, { access }: Context): Promise<Set<string> | undefined> {
  const content = await new Bucket(access).read(noteOf(key));
  return content && new Set(String(content).split("\n"));
}

export function writeSeen(key: string, points: readonly RestorePoint[], { access }: Context): Promise<void> {
  return new Bucket(access).write(noteOf(key), points.map((point) => `${nameOf(point)}\n`).join(""));
}

export function markContested(points: readonly RestorePoint[], seen: ReadonlySet<string>): RestorePoint[] {
  return points.map((point) => (seen.has(nameOf(point)) ? point : { ...point, isContested: true }));
}

/** Returns undefined if the backups form one line. */
export function linesOf(points: readonly RestorePoint[]): Lines | undefined {
  const contested = points.findLast(({ isContested }) => isContested);
  const later = points.findLast(({ isUnrelated }) => !isUnrelated);
  const earlier = points.findLast(({ folder }) => folder === contested?.folder);
  return earlier && later && { earlier, later };
}

/** Returns the backups without those of the other line. @throws Error if there are two, and none is chosen */
export function onOneLine(item: BackupItem, points: readonly RestorePoint[], line?: Line): readonly RestorePoint[] {
  const lines = linesOf(points);
  if (!lines) return points;
  if (line === "later") return points.filter(({ isContested }) => !isContested);
  if (line === "earlier") return points.slice(0, points.indexOf(lines.earlier) + 1);
  throw new Error(
    `${linesText(item, lines)}; after a rehearsal or another copy of the cluster, add --line earlier to \`recover\` for the ` +
      "original's data, or --line later for that of the copy; in a cluster that runs, choose a backup with `restore --at`",
  );
}

export function linesText(item: BackupItem, { earlier, later }: Lines): string {
  return (
    `${itemId(item)} has two lines of backups: the earlier one (newest backup ${earlier.time}) has continued ` +
    `after the start of the later one (newest backup ${later.time})`
  );
}

/** For a cluster that runs. */
export function twoWritersHint(cluster: string): string {
  const accept = orrery(`backup ${hintedStack(cluster)} --accept-data`);
  return `if a second cluster uses this bucket, such as a recovered copy, shut one down; to keep the data of this cluster, run \`${accept}\``;
}

/** A database that still runs shows in its WAL long before its next base backup. */
function nameOf({ folder, id, position }: RestorePoint): string {
  return `${basename(folder)} ${position ?? id}`;
}

function noteOf(key: string): string {
  return `${dirname(dirname(key))}/seen/${basename(key, ".json.age")}.txt`;
}
