/**
 * Protects snapshots from an old backup job.
 * A snapshot from Orrery 1.1 or earlier brings back its CronJob, which deletes snapshots by their age alone.
 */
import { createReadStream } from "node:fs";
import type { Store, StoredSnapshot } from "../../../operations/snapshots/store.ts";

/** Copies the snapshots that such a job deletes within a day into `kept`, where it does not look. */
export async function copyFromEarlierJob(
  store: Store,
  all: readonly StoredSnapshot[],
  restored: string,
  log: (message: string) => void,
): Promise<void> {
  const keepDays = await keepDaysIn(restored);
  if (keepDays === undefined) return;
  log("warning: the snapshot has an earlier job for backups, which deletes all old snapshots; run `up` today");
  const limitMs = Date.now() - (keepDays - 1) * 86_400_000;
  const old = all.filter(({ name, time }) => !name.includes("/") && Date.parse(time) < limitMs);
  const copies = new Set((await store.bucket.list(store.keyOf("kept/"))).map(({ key }) => key));
  if (old.length > 0) log(`copying the old snapshots to ${store.location}kept/`);
  for (const { name } of old.reverse()) {
    const copy = store.keyOf(`kept/${name}`);
    if (!copies.has(copy)) await store.bucket.copy(store.keyOf(name), copy);
  }
}

/** etcd stores the arguments of a container as plain text. */
async function keepDaysIn(file: string): Promise<number | undefined> {
  let text = "";
  for await (const chunk of createReadStream(file, "latin1")) {
    text = text.slice(-100) + chunk;
    const days = /--min-age=(\d+)d.{1,4}--include=\/\*\.snap\.age/s.exec(text)?.[1];
    if (days) return Number(days);
  }
  return undefined;
}
