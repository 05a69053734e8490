/**
 * Finds the snapshots that lack files. If Restic cannot read a file, it saves a snapshot of the others and fails. The
 * snapshot has no mark of that, so commands record what the logs of the jobs say. Between two commands, only VolSync's
 * repetitions show it: they continue until a job succeeds, and each saves a snapshot.
 * Source: github.com/restic/restic, v0.18.1: cmd/restic/cmd_backup.go; github.com/backube/volsync, v0.16.0:
 * internal/controller/mover/restic/mover.go; kubernetes.io/docs/concepts/workloads/controllers/job (back-off).
 */
import { Bucket, type BucketAccess } from "../../../../../operations/snapshots/bucket.ts";

interface SnapshotFacts {
  id: string;
  startMs: number;
  endMs: number;
  /** Number of files. */
  files: number;
  /** Number of those that the snapshot before it has too. */
  continued: number;
}

type Verdicts = ReadonlyMap<string, "complete" | "incomplete">;

/** A Job waits 10 seconds after its first failed pod, and twice as long after each further one, up to six minutes. */
const repetition = { maxPauseMs: 600_000, count: 6, pausesMs: 300_000 };

/** Records for each log of a mover whether its snapshot has all files. */
export async function recordVerdicts(folder: string, logs: readonly string[], access: BucketAccess): Promise<void> {
  const found = logs.flatMap((log) => {
    const [, id] = /snapshot ([0-9a-f]{8}) saved/.exec(log) ?? [];
    return id ? [{ id, verdict: /source file could not be read/.test(log) ? "incomplete" : "complete" }] : [];
  });
  const known = found.length > 0 ? await readVerdicts(folder, access) : undefined;
  for (const { id, verdict } of found)
    if (!known?.has(id)) await new Bucket(access).write(`${folder}/verdicts/${id}.${verdict}`, verdict);
}

export async function readVerdicts(folder: string, access: BucketAccess): Promise<Verdicts> {
  const files = await new Bucket(access).list(`${folder}/verdicts/`);
  return new Map(
    files.flatMap(({ key }) => {
      const [, id, not] = /\/(\w+)\.(in)?complete$/.exec(key) ?? [];
      return id ? [[id, not ? "incomplete" : "complete"] as const] : [];
    }),
  );
}

/**
 * Returns the IDs of the incomplete snapshots.
 * @param snapshots oldest first
 * @param lockedMs time of the oldest lock. @default the repository has none
 */
export function incompleteAmong(
  snapshots: readonly SnapshotFacts[],
  verdicts: Verdicts,
  lockedMs: number = Number.POSITIVE_INFINITY,
): Set<string> {
  const runs: SnapshotFacts[][] = [];
  const shrunk = new Set<string>();
  for (const [index, snapshot] of snapshots.entries()) {
    const before = snapshots[index - 1];
    // A stale lock also makes the jobs fail. The files that their snapshots lose were deleted.
    if (before && snapshot.continued < before.files && snapshot.startMs <= lockedMs) shrunk.add(snapshot.id);
    const isRepeated =
      before && verdicts.get(before.id) !== "complete" && snapshot.startMs - before.endMs <= repetition.maxPauseMs;
    if (isRepeated) runs.at(-1)?.push(snapshot);
    else runs.push([snapshot]);
  }
  const isFailing = (run: SnapshotFacts[]): boolean =>
    run.some(({ id }) => verdicts.get(id) === "incomplete") || (isLong(run) && run.some(({ id }) => shrunk.has(id)));
  return new Set(
    runs.filter(isFailing).flatMap((run) => run.flatMap(({ id }) => (verdicts.get(id) === "complete" ? [] : id))),
  );
}

function isLong(run: readonly SnapshotFacts[]): boolean {
  const pausesMs = run.reduce((sum, { startMs }, index) => sum + startMs - (run[index - 1]?.endMs ?? startMs), 0);
  return run.length >= repetition.count && pausesMs >= repetition.pausesMs;
}
