/** Lists each PVC and database of a cluster, with the age of its last complete backup. */

import { orrery } from "../../../config/command-name.ts";
import { requireCredential } from "../../../model/credentials.ts";
import type { Deployed } from "../../../model/facts.ts";
import type { KubeconfigPath } from "../../../model/kubeconfig.ts";
import { observe } from "../../../model/observation.ts";
import type { DataStatus, ItemStatus } from "../../../model/reported-status.ts";
import type { Store } from "../../../operations/snapshots/store.ts";
import { changedObjectsAt } from "../operations/data/changed-objects.ts";
import type { Coverage } from "../operations/data/coverage.ts";
import { doubtProblem, latestWithRival } from "../operations/data/doubt.ts";
import { unrelatedWarning } from "../operations/data/folders.ts";
import { linesOf, linesText, twoWritersHint } from "../operations/data/lines.ts";
import { methodOf } from "../operations/data/methods.ts";
import {
  backupsIn,
  commandToRestore,
  type DataBackups,
  dataOwner,
  dataPassword,
  itemId,
} from "../operations/data/record.ts";
import type { BackupItem, RestorePoint } from "../operations/data/types.ts";
import { earlierPasswordsIn } from "../operations/earlier-keys.ts";
import { ageText, backupHint } from "./backup-status.ts";

/** The items of the setting `backup`, whose backups are read from the bucket. */
export interface ListedItems extends Pick<DataBackups, "items" | "maxAgeHours"> {
  stack: string;
  pointsOf: (item: BackupItem) => Promise<RestorePoint[]>;
  changedObjectsOf: (item: BackupItem, kubeconfig: KubeconfigPath) => Promise<string[]>;
}

type ItemsInBucket = Omit<ListedItems, "changedObjectsOf">;

/** @param downstream name of a downstream cluster. @default the cluster of the stack */
export function listedItems(
  stack: string,
  { outputs, deployed }: { outputs: Record<string, unknown>; deployed: Deployed },
  { access }: Store,
  downstream?: string,
): ListedItems | undefined {
  const backups = backupsIn(outputs, downstream);
  if (!backups) return undefined;
  const kubectl = (): Promise<string> => Promise.reject(new Error("a list of backups must not need the cluster"));
  const [cluster = stack] = deployed.clusterNames;
  const context = {
    ...backups,
    cluster: dataOwner(cluster, downstream),
    kubectl,
    access,
    // Only some methods need it.
    get password(): string {
      const stored = requireCredential(
        downstream ? outputs.snapshotPassword : outputs.backupPassword,
        "password for backups",
      );
      return downstream ? dataPassword(stored, downstream) : stored;
    },
    earlierPasswords: earlierPasswordsIn(deployed.resources).map((each) => dataPassword(each, downstream)),
    progress() {},
  };
  return {
    ...backups,
    stack: downstream ? `${stack}/${downstream}` : stack,
    pointsOf: (item) => methodOf(item).list(item, context),
    changedObjectsOf: async (item, kubeconfig) => changedObjectsAt(kubeconfig, item, context),
  };
}

/** Compares the objects that were saved with the items with those in the cluster. */
export async function objectStatus(
  listed: ListedItems | undefined,
  kubeconfig: KubeconfigPath,
): Promise<Pick<DataStatus, "objectProblems">> {
  if (!listed) return {};
  const found = await Promise.all(listed.items.map((item) => observe(() => listed.changedObjectsOf(item, kubeconfig))));
  const changed = new Set(found.flatMap((each) => (each.isKnown ? each.value : [])));
  const failure = found.find((each) => !each.isKnown);
  const objectProblems = [
    ...[...changed].map((object) => `no backup has the current ${object}; ${backupHint(listed.stack)}`),
    ...(failure ? [`cannot compare the saved objects with the cluster: ${failure.reason}`] : []),
  ];
  return objectProblems.length > 0 ? { objectProblems } : {};
}

/** @param coverage undefined if the cluster does not answer */
export async function dataStatus(
  coverage: Promise<Coverage[]> | undefined,
  listed: ItemsInBucket | undefined,
  nowMs: number,
): Promise<DataStatus> {
  const seen = coverage ? observe(() => coverage) : { isKnown: false as const, reason: "Kubernetes does not answer" };
  const emptyAt = async (item: BackupItem): Promise<string | undefined> => {
    const live = await seen;
    return live.isKnown ? live.value.find((each) => itemId(each) === itemId(item))?.emptyAt : undefined;
  };
  const [live, ...stored] = await Promise.all([
    seen,
    ...(listed?.items
      .filter(({ kind }) => kind !== "secret")
      .map((item) => inBucket(item, listed, nowMs, emptyAt(item))) ?? []),
  ]);
  const others = new Map(stored.map((item) => [itemId(item), item]));
  const items = (live.isKnown ? live.value : []).map(({ lastBackup, problem, emptyAt: _, ...place }): ItemStatus => {
    const failure = problem && { problem: `${itemId(place)}: ${problem}` };
    const own = others.get(itemId(place));
    if (others.delete(itemId(place)) && own && listed) {
      if (failure) return { ...place, ...failure, ...beforeFailure(own, lastBackup, nowMs) };
      // A schedule ends with its PVC or database.
      const isRecreated = own.newest && !place.hasNoData && lastBackup.isKnown && lastBackup.value === undefined;
      const problem = `${itemId(place)} has no backup since it was recreated; ${backupHint(listed.stack)}`;
      return { ...place, ...(isRecreated && { problem }), ...own };
    }
    const whole = stored.find((item) => contains(item, place));
    if (whole)
      return { ...place, backup: whole.backup, ...(whole.newest && { newest: whole.newest }), partOf: whole.name };
    return { ...place, ...failure, ...stateOf(place, lastBackup, nowMs) };
  });
  const keyOf = ({ namespace, name }: ItemStatus): string => `${namespace} ${name}`;
  return {
    items: [...others.values(), ...items].sort((a, b) => keyOf(a).localeCompare(keyOf(b))),
    ...(live.isKnown ? {} : { problem: `cannot list the PVCs and databases: ${live.reason}` }),
  };
}

/** `3 hours old`, `none`, `none (no data)` or `unknown` */
export function itemText({ backup, newest, partOf, hasNoData }: ItemStatus): string {
  if (backup === "none" && hasNoData && !partOf) return "none (no data)";
  return `${newest ? `${ageText(newest.ageSeconds)} old` : backup}${partOf ? ` (part of ${partOf})` : ""}`;
}

async function inBucket(
  item: BackupItem,
  { stack, pointsOf, maxAgeHours }: ItemsInBucket,
  nowMs: number,
  emptyAt: Promise<string | undefined>,
): Promise<ItemStatus> {
  const { kind, namespace, name } = item;
  const points = await observe(() => pointsOf(item));
  if (!points.isKnown) return { kind, namespace, name, ...stateOf(item, points, nowMs) };
  const latest = latestWithRival(points.value);
  const status = { kind, namespace, name, ...stateOf(item, { isKnown: true, value: latest?.time }, nowMs) };
  const lines = linesOf(points.value);
  if (lines) return { ...status, problem: `${linesText(item, lines)}; ${twoWritersHint(stack)}` };
  const last = points.value.at(-1);
  if (latest && last?.isUnrelated) return { ...status, problem: unrelatedWarning(item, latest) };
  const doubt = doubtProblem(stack, item, latest);
  // The volume needs a decision even if it has no files by now.
  if (doubt) return { ...status, problem: doubt, hasNoData: undefined };
  const reason = backupHint(stack);
  if (last?.isIncomplete) return { ...status, problem: `the last backup of ${itemId(item)} lacks files; ${reason}` };
  if (status.newest && status.newest.ageSeconds <= maxAgeHours * 3600) return status;
  // VolSync saves no snapshot of an empty volume, so another `backup` would not help.
  if (nowMs - Date.parse((await emptyAt) ?? "") <= maxAgeHours * 3_600_000) {
    if (!latest) return status;
    // That job can be a day old, and a restore would replace the files written since.
    const seen = `${itemId(item)} was empty when its backup job last ran, and its last backup is ${itemText(status)}`;
    const backUp = `if it has new files, run \`${orrery(`backup ${stack}`)}\``;
    const restore = `if it is still empty, get its files back with \`${commandToRestore(stack, item, latest.id)}\``;
    return { ...status, problem: `${seen}; ${backUp}; ${restore}` };
  }
  const problem = latest
    ? `the last backup of ${itemId(item)} is ${itemText(status)}`
    : `${itemId(item)} has no backup yet`;
  return { ...status, problem: `${problem}; ${reason}` };
}

/** The bucket does not always show that a snapshot is from a job that has failed. */
function beforeFailure(stored: ItemStatus, lastSuccess: Coverage["lastBackup"], nowMs: number): ItemStatus {
  const { newest, ...rest } = stored;
  if (stored.kind !== "volume" || !newest || !lastSuccess.isKnown) return stored;
  if (lastSuccess.value === undefined) return { ...rest, backup: "unknown" };
  const isLater = Date.parse(newest.time) > Date.parse(lastSuccess.value);
  return isLater ? { ...rest, ...stateOf(stored, lastSuccess, nowMs) } : stored;
}

function stateOf(
  item: BackupItem,
  time: Coverage["lastBackup"],
  nowMs: number,
): Pick<ItemStatus, "backup" | "newest" | "problem"> {
  if (!time.isKnown)
    return { backup: "unknown", problem: `the backups of ${itemId(item)} are unknown: ${time.reason}` };
  if (time.value === undefined) return { backup: "none" };
  const ageSeconds = Math.max(0, Math.round((nowMs - Date.parse(time.value)) / 1000));
  return { backup: "found", newest: { time: time.value, ageSeconds } };
}

function contains({ kind, namespace, name }: ItemStatus, volume: Omit<Coverage, "lastBackup">): boolean {
  if (namespace !== volume.namespace) return false;
  if (kind === "database") return volume.partOf === name;
  return kind === "openbao" && volume.name.replace(/-\d+$/, "") === `data-${name}`;
}
