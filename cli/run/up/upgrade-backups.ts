/** Backs up the data of add-ons before an upgrade after which their earlier version may not read it. */
import { messageOf } from "../../../model/message.ts";
import { isRehearsal } from "../../../operations/backup/rehearsal.ts";
import { upgradedData } from "../../../stacks/guards/backups/upgraded-data.ts";
import { deliveredIn } from "../../../stacks/read/delivered.ts";
import { backUpItems } from "../../backup/full-backup.ts";
import { downstreamCommand } from "../../cluster-state/downstream-command.ts";
import { readClusterStates } from "../../cluster-state/many-stacks.ts";
import { NotConfirmed } from "../../confirmations/not-confirmed.ts";
import { storedCommand } from "../../context/with-cluster.ts";
import type { EngineStack } from "../../engine/engine.ts";
import type { StackRun } from "../stack-run.ts";
import { questionOf } from "./confirm.ts";

/**
 * Backs up each add-on once in a run. A failure never ends the run by itself, because the upgrade can be the repair of
 * the add-on or of its bucket.
 * @throws NotConfirmed if a backup has failed, and the user does not want to continue
 */
export async function backUpBeforeUpgrades(run: StackRun, stack: EngineStack): Promise<void> {
  if (!run.plan || stack.purpose.isRepair || stack.purpose.recovery || isRehearsal()) return;
  const { phase, tracker, context } = run;
  const problems: string[] = [];
  await backUp(run, problems).catch((error: unknown) => problems.push(messageOf(error)));
  const warnings = problems.map((problem) => `no new backup before an upgrade that cannot be undone: ${problem}`);
  run.outcome.warnings.push(...warnings);
  const ask = questionOf(context);
  if (ask && warnings.length > 0) {
    run.begin("waiting for an answer");
    if (!(await ask(warnings.map((text) => `${run.stack}: ${text}`)))) throw new NotConfirmed();
  }
  if (run.tracker !== tracker) run.returnTo(phase, tracker);
}

async function backUp(run: StackRun, problems: string[]): Promise<void> {
  const { plan, stack, context } = run;
  const { clusterState, error } = (await readClusterStates(context.engine, [stack])).get(stack) ?? {};
  if (error) throw error;
  if (!plan || !clusterState) return;
  const earlier = [deliveredIn(clusterState.deployed)(), run.objectsBeforePush];
  const upgraded = earlier.flatMap((before) => upgradedData(plan, before, clusterState.outputs));
  for (const { cluster, addon, items } of upgraded) {
    const key = `${cluster ?? ""}/${addon}`;
    if (run.savedAddons.has(key)) continue;
    run.savedAddons.add(key);
    run.begin(`backing up ${addon}`);
    const running = await clusterState.running();
    if (!running) return;
    const log = (text: string): void => run.tracker.show(text);
    const own = storedCommand(context.engine, clusterState, running, context.selection.files, log);
    const failed = (reason: unknown): undefined => void problems.push(`${addon}: ${messageOf(reason)}`);
    const found = cluster ? await downstreamCommand(own, { stack, cluster }, "backup").catch(failed) : own;
    if (found) await backUpItems(found, problems, { only: items }).catch(failed);
  }
}
