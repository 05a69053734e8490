/** Finds the snapshot and the private key that a command line names. */

import { existsSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { UsageError } from "../../../cli/command-line/arguments.ts";
import { readText } from "../../../config/text-file.ts";
import type { BackupOptions } from "../../../operations/snapshots/backup-options.ts";
import { exposedWarning } from "../../../operations/snapshots/exposed-snapshots.compat.ts";
import { hasPublicPassword } from "../../../operations/snapshots/snapshot-file.ts";
import type { PrivateFolder } from "../../../util/private-folder.ts";
import { beforeFirstJob, latestProblem } from "../operations/kept-snapshots.ts";

interface FoundSnapshot {
  name: string;
  file: string;
  /** Time of the snapshot. @default unknown */
  time?: string;
}

/**
 * @param from a file, a name in the folder or the store, or `latest` for the newest in the store
 * @param cwd folder that a relative path starts from
 * @param isDrill only warns if `latest` is from a cluster that started empty
 */
export async function findSnapshot(
  from: string,
  cwd: string,
  { cluster, folder, store, log, earlierFolder = folder }: BackupOptions & { earlierFolder?: string },
  { write }: PrivateFolder,
  isDrill = false,
): Promise<FoundSnapshot> {
  const isFile = (path: string) => existsSync(path) && statSync(path).isFile();
  const paths = [resolve(cwd, from), join(folder, from), join(earlierFolder, from)];
  const local = from === "latest" ? undefined : paths.find(isFile);
  if (local) {
    if (await hasPublicPassword(local)) log(`warning: ${exposedWarning(cluster.name, from)}`);
    return { name: from, file: local };
  }
  if (!store) {
    const problem = from === "latest" ? "latest requires the add-on talos-backup" : `${from} is not a file`;
    throw new UsageError(`--from ${problem}; snapshots of cluster ${cluster.name} on this machine are in ${folder}`);
  }
  const all = await store.list();
  if (all.length === 0) throw new Error(`${store.location} has no etcd snapshot`);
  const problem = from === "latest" && (await latestProblem(store, all));
  if (problem && !isDrill) throw new Error(problem);
  if (problem) log(`warning: ${problem}`);
  const earlier = from === "latest" && !isDrill && (await beforeFirstJob(store, all));
  if (earlier) {
    log(`warning: if cluster ${cluster.name} was created again, ${earlier} is the last snapshot of the earlier one`);
  }
  const wanted = from.replace(store.location, "");
  const found = from === "latest" ? all.at(-1) : all.find(({ name }) => [wanted, `kept/${wanted}`].includes(name));
  if (!found) {
    const newest = all.slice(-5).map(({ name }) => name);
    throw new UsageError(`--from ${from} is neither a file nor in ${store.location}; the newest: ${newest.join(", ")}`);
  }
  const file = await write("download", "");
  await store.download(found.name, file);
  return { ...found, file };
}

/** Returns the private keys in a file from `age-keygen`, or in the variable ORRERY_BACKUP_KEY. */
export function readIdentities(file: string | undefined, env = process.env): string[] {
  if (file !== undefined && !statSync(file, { throwIfNoEntry: false })?.isFile()) {
    throw new UsageError("--key must be the path of a file from age-keygen");
  }
  const text = file === undefined ? env.ORRERY_BACKUP_KEY : readText(file);
  const keys = text?.match(/AGE-SECRET-KEY-(PQ-)?1[0-9A-Z]{58}\b/g);
  if (keys) return keys;
  if (file === undefined && !text) {
    throw new UsageError("the snapshot is encrypted with age; add --key <file>, or set ORRERY_BACKUP_KEY");
  }
  throw new UsageError(`${file ?? "ORRERY_BACKUP_KEY"} has no age private key, which starts with AGE-SECRET-KEY-`);
}
