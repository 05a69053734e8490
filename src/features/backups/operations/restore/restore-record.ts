/** The file that allows an interrupted restore to continue, although etcd has a quorum again. */
import { mkdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { writeAtomically } from "../../../../util/write-atomically.ts";
import type { RunningWorker } from "./stale-workers.ts";

/** After this time, the cluster has new data, and the same command is a request for another restore. */
const validMs = 6 * 3_600_000;

export interface Progress {
  /** Of the snapshot; empty without one. */
  checksum: string;
  workers: RunningWorker[];
  /** Value of `--from` that continues the restore. @default unknown */
  snapshot?: string;
}

/** @param files folder with the cluster's credentials */
export function restoreRecordIn(files: string): string {
  return join(files, "restoring");
}

export function writeProgress(record: string, progress: Progress): void {
  mkdirSync(dirname(record), { recursive: true, mode: 0o700 });
  writeAtomically(record, JSON.stringify(progress), 0o600);
}

/** Returns the progress of an interrupted restore; undefined if there is none. */
export function readProgress(record: string) {
  const startedMs = statSync(record, { throwIfNoEntry: false })?.mtimeMs;
  if (startedMs === undefined) return undefined;
  const text = readFileSync(record, "utf8");
  const isOutdated = startedMs < Date.now() - validMs;
  const found = { startedAt: new Date(startedMs).toISOString().replace(/\.\d+/, ""), isOutdated };
  try {
    const { checksum, workers = [], snapshot }: Progress = JSON.parse(text);
    return { ...found, checksum, workers, snapshot };
  } catch {
    // A stored record can consist of the checksum alone.
    return { ...found, checksum: text, workers: [] };
  }
}

/** Deletes the record of a restore that will not continue. Returns a warning if it may have left work. */
export function abandonRestore(record: string): string[] {
  const { startedAt, workers = [] } = readProgress(record) ?? {};
  rmSync(record, { force: true });
  const names = workers.filter(({ hasPods }) => hasPods).map(({ name }) => name);
  if (names.length === 0) return [];
  return [
    `the restore from ${startedAt} was interrupted; reboot ${names.join(", ")} unless they have booted since, ` +
      "because they start no new pods until then",
  ];
}
