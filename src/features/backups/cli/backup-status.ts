import { orrery } from "../../../config/command-name.ts";
import { messageOf } from "../../../model/message.ts";
import type { BackupStatus } from "../../../model/reported-status.ts";
import type { Store, StoredSnapshot } from "../../../operations/snapshots/store.ts";
import { type JobAccount, onlyOthersWrite } from "../operations/kept-snapshots.ts";

/** @param readAccount reads the service account of the cluster's job. @default any snapshot counts as the cluster's */
export async function backupStatus(
  store: Store,
  nowMs = Date.now(),
  readAccount?: () => Promise<JobAccount | undefined>,
): Promise<BackupStatus> {
  const { location, access } = store;
  try {
    const all = await store.list();
    const last = all.at(-1);
    if (!last) return { location, problem: noSnapshot(location) };
    const ageOf = (time: string) => Math.max(0, Math.round((nowMs - Date.parse(time)) / 1000));
    const newest = { ...last, ageSeconds: ageOf(last.time) };
    const isOld = (seconds: number) => seconds > access.maxAgeHours * 3600;
    // Snapshots from `backup` and from upgrades must not hide a job that fails.
    const waitedSeconds = ageOf((all.findLast(isScheduled) ?? all[0] ?? last).time);
    if (!isOld(waitedSeconds)) {
      const isForeign = readAccount && (await onlyOthersWrite(store, readAccount, (time) => !isOld(ageOf(time))));
      if (!isForeign) return { location, newest };
      const problem = `the recent etcd snapshots in ${location} are from another cluster with the same name; give each site its own bucket, and check the jobs in the namespace talos-backup`;
      return { location, newest, problem };
    }
    const problem = isOld(newest.ageSeconds)
      ? `the newest etcd snapshot is ${ageText(newest.ageSeconds)} old`
      : `the scheduled job has saved no etcd snapshot for ${ageText(waitedSeconds)}`;
    return { location, newest, problem: `${problem}; check the jobs in the namespace talos-backup` };
  } catch (error) {
    return { location, problem: messageOf(error) };
  }
}

function noSnapshot(location: string): string {
  return `${location} has no etcd snapshot`;
}

/** Returns the problem with its next step. @param cluster its name in a command, such as `sol/media` */
export function backupWarning({ location, problem }: BackupStatus, cluster: string): string | undefined {
  return problem === noSnapshot(location) ? `${problem}; ${backupHint(cluster)}` : problem;
}

export function backupHint(stack: string): string {
  return `\`${orrery(`backup ${stack}`)}\` takes one, or reports why it cannot`;
}

export function backupText(status: BackupStatus | undefined): string {
  if (!status) return "";
  return `${status.newest ? `${ageText(status.newest.ageSeconds)} old` : "none found"}, in ${status.location}`;
}

export function ageText(seconds: number): string {
  if (seconds < 2 * 3600) return `${Math.floor(seconds / 60)} min`;
  return seconds < 2 * 86_400 ? `${Math.floor(seconds / 3600)} hours` : `${Math.floor(seconds / 86_400)} days`;
}

/** Returns whether the scheduled job has uploaded a snapshot. Its names have no milliseconds. */
function isScheduled({ name }: StoredSnapshot): boolean {
  return /:\d\d(Z|[+-]\d\d:\d\d)\.snap/.test(name);
}
