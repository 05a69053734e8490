/** `backup --accept-states` makes older states the current ones. The copies that were newer then count as older. */
import { clusterSerialOf, publishSerial } from "../../../cli/context/last-deployment.ts";
import type { Engine } from "../../../cli/engine/engine.ts";
import { storedIn } from "../../../cli/state/format.ts";
import { serialOf, withNextSerial } from "../../../cli/state/serial.ts";
import { breakStaleLocks } from "../../../cli/state-repair/locks.ts";
import { readNotes, withNotes, writeNotes } from "../../../cli/state-repair/pending-creations.ts";
import { savedVersionOf } from "./recovery-file/stale-state.ts";
import { dated } from "./recovery-file/versions.ts";

/**
 * Returns the stacks whose states were older.
 * @param only name of a stack. @default all
 */
export async function acceptStates(engine: Engine, only?: string): Promise<string[]> {
  const accepted: string[] = [];
  for (const name of (await engine.stackNames()).filter((each) => each === (only ?? each))) {
    const stack = await engine.open(name);
    if (!stack || storedIn(stack.opened).isEmpty) continue;
    const [inCluster, saved] = [await clusterSerialOf(stack), await savedVersionOf(engine, name)];
    // Saving the new file reports a bucket that does not answer.
    const highest = Math.max(inCluster, (saved.isKnown && saved.value?.serial) || 0);
    if ((serialOf(stack.opened) ?? highest) >= highest) continue;
    await breakStaleLocks(stack);
    // An import discards the operations of a killed run.
    const { pending_operations: pending = [], ...deployment } =
      withNotes(stack.opened, readNotes(stack.notesFile)).deployment ?? {};
    if (pending.length > 0) writeNotes(stack.notesFile, pending);
    await stack.state.replace(stack.opened, dated(withNextSerial({ ...stack.opened, deployment }, highest)));
    await publishSerial(stack);
    // The command saves the recovery file itself.
    engine.changed.delete(name);
    accepted.push(name);
  }
  return accepted;
}
