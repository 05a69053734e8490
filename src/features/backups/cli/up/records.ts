/** Settles the records of restores and of erased disks after an `up`. */
import { join } from "node:path";
import type { StackRun } from "../../../../cli/run/stack-run.ts";
import { LiveCluster, quick } from "../../../../operations/clients/live-cluster.ts";
import { erasuresIn, markErasures } from "../../operations/data/erasures.ts";
import { abandonRestore, restoreRecordIn } from "../../operations/restore/restore-record.ts";

/** Deletes the record of a restore, which does not fit the deployed cluster, and warns of an unfinished one. */
export function reportAbandonedRestore({ context, stack, outcome }: StackRun): void {
  outcome.warnings.push(...abandonRestore(restoreRecordIn(join(context.engine.folders.root, stack))));
}

/** The program does that too, but an `up` without changes skips it. */
export async function markLostVolumes({ context, stack, outcome: { summary, warnings } }: StackRun): Promise<void> {
  if (summary?.kind !== "cluster") return;
  await markErasures(erasuresIn(join(context.engine.folders.root, stack)), {
    kubectl: LiveCluster.atFile(summary.kubeconfig, quick).kubectl,
    warn: (text) => void (warnings.includes(text) || warnings.push(text)),
  });
}
