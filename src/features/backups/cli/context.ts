/** Connects the commands with the recovery file, and with the record of a restore. */

import { RefusedError } from "../../../cli/conditions/condition-reader.ts";
import type { Context } from "../../../cli/context/feature-context.ts";
import type { EngineStack } from "../../../cli/engine/engine.ts";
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

/** @throws RefusedError if the latest recovery file has a later deployment of the same stack */
async function requireSavedSerial({ engine, name, opened }: EngineStack): Promise<void> {
  const { origin, serial } = versionOf(opened);
  const saved = serial === undefined ? undefined : await savedVersionOf(engine, name);
  const isOlder = saved?.origin === origin && (saved?.serial ?? 0) > (serial ?? 0);
  enforceFindings("state", refusals(isOlder ? staleText(name) : undefined), RefusedError);
}
