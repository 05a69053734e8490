/** `orrery backup` and `orrery restore` in random days. */
import { messageOf } from "../../facts/message.ts";
import { backUp, restore } from "../../fleet/backup/commands.ts";
import type { WorldState } from "../../lab/world/state.ts";
import { type Mishaps, silent, type TestSite } from "../lab/support/site.ts";
import { boundClaims } from "./invariants.ts";

export interface Snapshot {
  file: string;
  /** Bound claims in it. */
  claims: string[];
}

const { signal } = new AbortController();

function terminalWith(mishaps: Mishaps) {
  return { options: { display: () => silent, stop: { run: signal, engine: signal }, ...mishaps }, log() {} };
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

/** Returns whether the disks of half of etcd's voting members, or more, no longer exist. */
export function hasLostEtcd({ parts }: WorldState): boolean {
  return Object.values(parts.talos?.etcd ?? {}).every(({ members }) => {
    const voters = members.filter(({ isLearner }) => !isLearner);
    const left = voters.filter(({ id, machine }) => parts.talos?.machines[machine]?.etcd?.memberId === id);
    return 2 * left.length <= voters.length;
  });
}
