/**
 * Finds the snapshots of a volume that seems to have been emptied, whatever the cause. Such a snapshot and its successors
 * are in doubt until the user decides, which a file in the repository records:
 *
 *     <folder>/decisions/<ID of a snapshot>.<accepted|replaced-by-<ID>>
 *
 * Source: github.com/restic/restic, v0.18.1: internal/archiver/archiver.go (`trackItem` compares each path with the
 * previous snapshot; a file is only unmodified if its inode, its times and its device are the same too).
 */
import { Bucket, type BucketAccess } from "../../../../../operations/snapshots/bucket.ts";
import type { RestorePoint } from "../types.ts";

interface Contents {
  files: number;
  bytes: number;
  /** Number of the files whose path the previous snapshot has too. */
  continued: number;
  /** Number of those that have not changed at all. */
  unmodified: number;
}

interface JudgedSnapshot {
  id: string;
  /** @default the snapshot cannot be read, or has no summary */
  contents?: Contents | undefined;
  isIncomplete?: boolean;
}

/** `accepted`: the user keeps the files of this snapshot. `replaced-by`: a restore of another one has replaced them. */
type Decision = "accepted" | `replaced-by-${string}`;

type Doubts = Map<string, NonNullable<RestorePoint["doubt"]>>;

/** A small file that an application rewrites can shrink by any factor. */
const leastLostBytes = 65_536;

/** @param snapshots oldest first */
export async function readDoubts(
  folder: string,
  snapshots: readonly JudgedSnapshot[],
  access: BucketAccess,
): Promise<Doubts> {
  if (snapshots.length < 2) return new Map();
  const prefix = `${folder}/decisions/`;
  const decisions = (await new Bucket(access).list(prefix)).map(({ key }) => key.slice(prefix.length));
  return doubtsAmong(snapshots, decisions);
}

export function recordDecision({ folder, id }: RestorePoint, decision: Decision, access: BucketAccess): Promise<void> {
  return new Bucket(access).write(`${folder}/decisions/${id}.${decision}`, decision);
}

/** @param decisions names of their files */
export function doubtsAmong(snapshots: readonly JudgedSnapshot[], decisions: readonly string[]): Doubts {
  const doubts: Doubts = new Map();
  let open: string[] = [];
  let good: Contents | undefined;
  let previous: Contents | undefined;
  for (const { id, contents, isIncomplete } of snapshots) {
    const whole = isIncomplete ? undefined : contents;
    if (open.length > 0 || (whole && good && seemsEmptied(whole, good, previous === good))) open.push(id);
    good = whole ?? good;
    previous = contents ?? previous;
    if (decisions.includes(`${id}.accepted`)) open = [];
    if (!decisions.some((each) => each.startsWith(`${id}.replaced-by-`))) continue;
    for (const each of open.splice(0)) doubts.set(each, "rejected");
    // The cause of the loss can empty the volume again. Restic still compares its files with the replaced ones.
    const restored = snapshots.filter((each) => decisions.includes(`${id}.replaced-by-${each.id}`));
    good = restored.length === 1 ? restored[0]?.contents : undefined;
    previous = undefined;
  }
  for (const each of open) doubts.set(each, "open");
  return doubts;
}

/**
 * The first sign is that almost no file is left. A database that starts empty creates the same paths again, so the second
 * sign is that every file is new or rewritten, and that they have become smaller. Neither half of that is enough: a
 * compaction leaves some files alone, and `fsGroup` or a new VolumeSnapshot changes the metadata of all.
 * @param isParent whether Restic has compared it with `good`, instead of with a snapshot that lacks files or was replaced
 */
function seemsEmptied(next: Contents, good: Contents, isParent: boolean): boolean {
  if (good.files > 0 && (isParent ? next.continued : next.files) <= good.files / 10) return true;
  if ((isParent && next.unmodified > 0) || good.bytes - next.bytes < leastLostBytes) return false;
  // If all files change every time, only the size is left as a sign.
  return next.bytes < good.bytes * (isParent && good.unmodified > 0 ? 0.9 : 0.5);
}
