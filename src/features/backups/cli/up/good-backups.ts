/** Keeps the last good backup of an emptied volume. The program does that too, but an `up` without changes skips it. */

import type { EngineStack } from "../../../../cli/engine/engine.ts";
import type { StackRun } from "../../../../cli/run/stack-run.ts";
import type { KubeconfigText } from "../../../../model/kubeconfig.ts";
import { LiveCluster } from "../../../../operations/clients/live-cluster.ts";
import { readKubeconfig } from "../../../../operations/managed/connect.ts";
import { openStore, type StoreAccess } from "../../../../operations/snapshots/store.ts";
import { isJudged, keepGoodBackups } from "../../operations/data/doubt.ts";
import { deployedSteps } from "../../operations/data/step-record.ts";
import { listedItems } from "../data-status.ts";

export async function keepGoodBackupsOf(run: StackRun, stack: EngineStack): Promise<void> {
  const { deployed } = stack;
  const steps = deployedSteps(deployed).filter(({ present, items }) => present && items.some(isJudged));
  if (run.touched || steps.length === 0) return;
  const outputs = await stack.outputs();
  const store = openStore(
    outputs.backupStore as StoreAccess | undefined,
    run.context.engine.settings.lab !== undefined,
  );
  const own = outputs.kubeconfig as KubeconfigText;
  const { warnings } = run.outcome;
  for (const { downstream } of steps) {
    const listed = store && listedItems(run.stack, { outputs, deployed }, store, downstream);
    if (!listed) continue;
    await keepGoodBackups(listed.items, {
      ...listed,
      reach: async () => LiveCluster.at(downstream ? await readKubeconfig(own, downstream) : own),
      warn: (text) => void warnings.push(text),
    });
  }
}
