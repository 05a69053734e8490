/** `orrery backup` and `orrery restore` in random days. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { withStoredCluster } from "../../../src/cli/context/with-cluster.ts";
import { backUp, openSnapshot, restore } from "../../../src/features/backups/cli/commands.ts";
import type { WorldState } from "../../../src/lab/world/state.ts";
import { messageOf } from "../../../src/model/message.ts";
import { hasPublicPassword } from "../../../src/operations/snapshots/snapshot-file.ts";
import { withPrivateFolder } from "../../../src/util/private-folder.ts";
import { type Mishaps, neverStopped, silent, type TestSite } from "../support/site.ts";
import { boundClaims } from "./invariants.ts";

export interface Snapshot {
  file: string;
  /** Bound claims in it. */
  claims: string[];
}

function terminalWith(mishaps: Mishaps) {
  return { options: { display: () => silent, stop: neverStopped, ...mishaps }, log() {} };
}

export async function takeSnapshot(site: TestSite, stack: string, mishaps: Mishaps = {}): Promise<Snapshot> {
  const { snapshot } = await backUp(stack, { lab: true, folder: site.folder }, terminalWith(mishaps));
  return { file: snapshot, claims: boundClaims(site.world()) };
}

/** Like a user, it adds the options that a refusal names. */
export async function restoreSnapshot(site: TestSite, stack: string, { file }: Snapshot, mishaps: Mishaps) {
  const run = (wipe: string[]) =>
    restore(stack, { lab: true, folder: site.folder, from: file, wipe }, terminalWith(mishaps));
  await run([]).catch((error: unknown) => {
    const wipe = messageOf(error).match(/(?<=--wipe )\w+/g);
    if (!wipe) throw error;
    return run(wipe);
  });
}

/** Returns the paths of all snapshots that Orrery has written: by `backup`, before upgrades, and before a wipe. */
export function writtenSnapshots(site: TestSite): string[] {
  const folders = [".orrery/snapshots", ".orrery/lab/snapshots"].map((path) => join(site.folder, path));
  const files = folders.filter(existsSync).flatMap((folder) => readdirSync(folder).map((name) => join(folder, name)));
  return files.filter((file) => file.endsWith(".db.enc"));
}

/** Returns why snapshots fail the checks of a restore, or that anyone can read them. Checks nothing without a state. */
export async function snapshotProblems(site: TestSite, stack: string, files = writtenSnapshots(site)) {
  const problems: string[] = [];
  await withStoredCluster(stack, { lab: true, folder: site.folder }, terminalWith({}), async (found) => {
    const identity = await found.identity();
    const cluster = { ...found, identity: async () => identity };
    for (const from of files) {
      if (await hasPublicPassword(from)) problems.push(`anyone can decrypt ${from}`);
      await withPrivateFolder((folder) => openSnapshot(cluster, { from }, site.folder, folder)).catch(
        (error: unknown) => problems.push(messageOf(error)),
      );
    }
  });
  return problems;
}

/** Returns whether the disks of half of etcd's voting members, or more, no longer exist. */
export function hasLostEtcd({ parts }: WorldState): boolean {
  return Object.values(parts.talos?.etcd ?? {}).every(({ members }) => {
    const voters = members.filter(({ isLearner }) => !isLearner);
    const left = voters.filter(({ id, machine }) => parts.talos?.machines[machine]?.etcd?.memberId === id);
    return 2 * left.length <= voters.length;
  });
}
