/** Handles the backups of a volume that are in doubt: Orrery keeps all of them, and leaves the choice to the user. */
import { orrery } from "../../../../config/command-name.ts";
import { messageOf } from "../../../../model/message.ts";
import type { Kubectl } from "../../../../operations/clients/kubectl.ts";
import { mergeInto } from "../../../../operations/clients/write-objects.ts";
import { latestOf } from "./folders.ts";
import { commandToRestore, itemId } from "./record.ts";
import type { BackupItem, RestorePoint } from "./types.ts";
import { Mover } from "./volsync/mover.ts";

/** For `retain.within`. Without `retain`, VolSync would only keep the last backup. */
export const retentionInDoubt = "100y";

interface Keeper {
  /** The cluster's name in commands. */
  stack: string;
  pointsOf: (item: BackupItem) => Promise<readonly RestorePoint[]>;
  /** Is only called for a volume in doubt, because it can need a request for the credentials. */
  reach: () => Promise<{ kubectl: Kubectl }>;
  warn: (message: string) => void;
}

/** Like `latestOf`, but with the `rival` of that backup. */
export function latestWithRival(points: readonly RestorePoint[]): RestorePoint | undefined {
  const latest = latestOf(points);
  const later = latest ? points.slice(points.indexOf(latest)) : [];
  const rival = later.findLast(({ doubt, isIncomplete }) => doubt === "open" && !isIncomplete);
  return latest && rival ? { ...latest, rival: { id: rival.id, time: rival.time } } : latest;
}

/** Returns both backups and the ways out; undefined for a backup without a rival. */
export function doubtProblem(stack: string, item: BackupItem, good: RestorePoint | undefined): string | undefined {
  if (!good?.rival) return undefined;
  return (
    `${describeDoubt(item, good, good.rival)}; to get the earlier files back, run \`${commandToRestore(stack, item, good.id)}\`; ` +
    `to keep the current files, run \`${orrery(`backup ${stack} --accept-data --item ${item.namespace}/${item.name}`)}\`; ` +
    "if its files always change like this, add it to backup.changingVolumes"
  );
}

/** @throws Error if the user must choose between a backup and its rival */
export function requireChosen(stack: string, item: BackupItem, good: RestorePoint): void {
  if (!good.rival) return;
  const [earlier, later] = [good, good.rival].map(({ id }) => commandToRestore(stack, item, id));
  throw new Error(
    `${describeDoubt(item, good, good.rival)}; for the earlier files, run \`${earlier}\`, or for the later ones \`${later}\``,
  );
}

/** Keeps Restic from deleting the last good backup of each volume in doubt, and warns of it. Never throws. */
export async function keepGoodBackups(items: readonly BackupItem[], keeper: Keeper): Promise<void> {
  const { stack, pointsOf, reach, warn } = keeper;
  const keep = async (item: BackupItem): Promise<void> => {
    const problem = doubtProblem(stack, item, latestWithRival(await pointsOf(item)));
    if (!problem) return;
    warn(problem);
    const { kubectl } = await reach();
    const source = new Mover(item, "backup", kubectl);
    if (await source.read())
      await mergeInto(kubectl, source.place, { spec: { restic: { retain: { within: retentionInDoubt } } } });
  };
  for (const item of items.filter(isJudged)) {
    await keep(item).catch((error: unknown) =>
      warn(`cannot make sure that ${itemId(item)} keeps its last good backup: ${messageOf(error)}`),
    );
  }
}

export function isJudged({ kind, isChanging }: BackupItem): boolean {
  return kind === "volume" && !isChanging;
}

function describeDoubt(item: BackupItem, good: RestorePoint, rival: Pick<RestorePoint, "time">): string {
  return `${itemId(item)} seems to have been emptied: its backup from ${rival.time} lacks the data of the one from ${good.time}`;
}
