/** Connects the commands with the recovery file, and with the record of a restore. */

import { RefusedError } from "../../../cli/conditions/condition-reader.ts";
import type { Context } from "../../../cli/context/feature-context.ts";
import type { EngineStack } from "../../../cli/engine/engine.ts";
import { printable } from "../../../config/printable.ts";
import { enforceFindings, refusals } from "../../../model/findings.ts";
import { readProgress, restoreRecordIn } from "../operations/restore/restore-record.ts";
import { withGivenKey } from "./recovery-file/destination.ts";
import { requireLatestState, savedVersionOf, staleText } from "./recovery-file/stale-state.ts";
import { versionOf } from "./recovery-file/versions.ts";

export default {
  unfinishedRestore(files) {
    const progress = readProgress(restoreRecordIn(files));
    return progress?.isOutdated ? undefined : progress;
  },
  requireLatestState,
  requireSavedSerial,
  save: async (engine) => (await import("./recovery-file/save.ts")).saveAfterChanges(engine),
  amendStore: (store, shared, config) => withGivenKey(store, shared?.backup, config),
} satisfies Context;

/** The stacks that a command has warned about, because it can check a stack several times. */
const warned = new WeakMap<EngineStack["engine"], string[]>();

/** @throws RefusedError if the latest recovery file has a later deployment of the same stack */
async function requireSavedSerial({ engine, name, opened }: EngineStack): Promise<void> {
  const { origin, serial } = versionOf(opened);
  if (serial === undefined) return;
  const seen = await savedVersionOf(engine, name);
  // The command can be the repair of the bucket, so it is not refused.
  if (!seen.isKnown) {
    const stacks = warned.get(engine) ?? [];
    if (stacks.includes(name)) return;
    warned.set(engine, [...stacks, name]);
    const text = `cannot compare the state of stack ${name} with the latest recovery file, so it can be outdated: ${seen.reason}`;
    process.stderr.write(`warning: ${printable(text)}\n`);
    return;
  }
  const saved = seen.value;
  const isOlder = saved?.origin === origin && (saved?.serial ?? 0) > serial;
  enforceFindings("state", refusals(isOlder ? staleText(name) : undefined), RefusedError);
}
