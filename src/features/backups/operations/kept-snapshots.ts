/**
 * Protects the snapshots of a lost cluster from the cluster that replaces it. In the folder of the snapshots:
 * - `kept/*.txt` list snapshots that the scheduled job never deletes. A restore adds a list, and so does the first job
 *   of a new cluster, and a job that finds another cluster in `writers`.
 * - `started-empty.txt` names the last snapshot before etcd started empty. After a later restore, its second line names
 *   the last snapshot of the empty cluster.
 */
import { randomUUID } from "node:crypto";
import type { KubeconfigPath } from "../../../model/kubeconfig.ts";
import { messageOf } from "../../../model/message.ts";
import { type Kubectl, readObject } from "../../../operations/clients/kubectl.ts";
import { LiveCluster, quick } from "../../../operations/clients/live-cluster.ts";
import { isRehearsal } from "../../../operations/snapshots/rehearsal.ts";
import type { Store, StoredSnapshot } from "../../../operations/snapshots/store.ts";
import { copyFromEarlierJob } from "./earlier-job.compat.ts";

const emptyStart = "started-empty.txt";

type Log = (message: string) => void;

/**
 * Runs before etcd starts again, because Kubernetes then runs a missed job at once.
 * @param restored the decrypted snapshot; undefined if etcd starts empty
 * @returns false if the bucket is not available, which must not prevent a restore from a file
 */
export async function keepSnapshots(store: Store, restored: string | undefined, log: Log): Promise<boolean> {
  const write = (name: string, lines: string[]) => store.bucket.write(store.keyOf(name), `${lines.join("\n")}\n`);
  if (isRehearsal()) return true;
  try {
    const all = await store.list();
    const newest = all.at(-1)?.name;
    if (!newest) return true;
    await write(
      `kept/restore-${randomUUID()}.txt`,
      all.map(({ name }) => name),
    );
    const before = await beforeEmptyStart(store, all);
    if (!restored) await write(emptyStart, [before ?? newest]);
    else if (before) await write(emptyStart, [before, newest]);
    if (restored) await copyFromEarlierJob(store, all, restored, log);
    return true;
  } catch (error) {
    log(`warning: cannot protect the earlier snapshots, so keep a copy of them: ${messageOf(error)}`);
    return false;
  }
}

/**
 * Deletes the backup job's service account. Kubernetes creates it again with another UID, so the next scheduled job lists
 * the snapshots itself.
 */
export async function renewJobAccount(kubectl: Kubectl): Promise<void> {
  await kubectl("delete", "serviceaccount", "default", "--namespace", "talos-backup", "--ignore-not-found");
}

export interface JobAccount {
  uid: string;
  creationTimestamp: string;
}

export function ownJobAccount(kubeconfig: KubeconfigPath): Promise<JobAccount | undefined> {
  return readJobAccount(LiveCluster.atFile(kubeconfig, quick).kubectl, "default");
}

export async function readJobAccount(kubectl: Kubectl, name: string): Promise<JobAccount | undefined> {
  const place = ["serviceaccount", name, "--namespace", "talos-backup"];
  return (await readObject<{ metadata: JobAccount }>(kubectl, ...place))?.metadata;
}

/**
 * Returns whether another cluster's job hides that this cluster's is overdue. Each job rewrites `writers/<UID>`. After a
 * restore or a rebuild, the other writer is the cluster's predecessor, so a new account has time for its first job.
 */
export async function onlyOthersWrite(
  store: Store,
  readAccount: () => Promise<JobAccount | undefined>,
  isRecent: (time: string) => boolean,
): Promise<boolean> {
  const writers = (await store.bucket.list(store.keyOf("writers/"))).filter(({ time }) => isRecent(time));
  if (writers.length === 0) return false;
  const own = await readAccount();
  if (!own) return true;
  return !isRecent(own.creationTimestamp) && !writers.some(({ key }) => key === store.keyOf(`writers/${own.uid}`));
}

/** Returns the last snapshot before etcd started empty; undefined if it is deleted, or the cluster has its data again. */
async function beforeEmptyStart(store: Store, all: readonly StoredSnapshot[]): Promise<string | undefined> {
  const [before, lastEmpty] = String((await store.bucket.read(store.keyOf(emptyStart))) ?? "").split("\n");
  if (lastEmpty && lastEmpty !== all.at(-1)?.name) return undefined;
  return all.find(({ name }) => name === before)?.name;
}

/** Allows the snapshots of a cluster that started empty to be `latest`, once its applications have their data again. */
export function acceptEmptyStart(store: Store): Promise<void> {
  return store.bucket.delete(store.keyOf(emptyStart));
}

/** Returns why `latest` is not clear; undefined if it is. */
export async function latestProblem(store: Store, all: readonly StoredSnapshot[]): Promise<string | undefined> {
  const [before, newest] = [await beforeEmptyStart(store, all), all.at(-1)?.name];
  if (!before || before === newest) return undefined;
  return (
    `the newest snapshot is from a cluster that started empty; use --from ${before} for the cluster before it, or ` +
    `--from ${newest}; to accept the new cluster as latest, delete ${store.location}${emptyStart}`
  );
}

/** Returns the newest snapshot from before the first job of the current cluster; undefined if none is left. */
export async function beforeFirstJob(store: Store, all: readonly StoredSnapshot[]): Promise<string | undefined> {
  const lists = await store.bucket.list(store.keyOf("kept/account-"));
  const names = (await Promise.all(lists.map(({ key }) => store.bucket.read(key)))).join("\n").split("\n");
  return all.findLast(({ name }) => names.includes(name))?.name;
}
