import { ConfigError } from "../../config/problems.ts";
import { observe, type Unknown } from "../../model/observation.ts";
import { checkCluster } from "../../program/plan/plan.ts";
import { hasClusterComponent, readSettings, withoutSettings } from "../cluster-state/program-clusters.ts";
import { type Selection, skippedFile } from "../cluster-state/stack-selection.ts";
import type { Engine } from "../engine/engine.ts";

/**
 * Completes a selection that was created with `readsStates`: adds the clusters that programs define, and skips the other
 * stacks without a cluster.
 * @throws ConfigError if one of the named stacks has no cluster
 */
export async function addStoredClusters(engine: Engine, selection: Selection, named: readonly string[]): Promise<void> {
  // The stack stays selected. The command reads its state again, which can succeed, and then lacks only the settings.
  const skipSettings = (name: string, { reason }: Unknown): number =>
    selection.skipped.push(`skipped the settings of stack ${name}, because its state cannot be read: ${reason}`);
  for (const [name, missing] of selection.withoutCluster) {
    const opened = await observe(() => engine.open(name));
    if (!opened.isKnown) {
      skipSettings(name, opened);
      continue;
    }
    const stack = opened.value;
    if (!stack || !hasClusterComponent(stack.opened)) {
      if (named.includes(name)) throw new ConfigError([withoutSettings(missing, name)]);
      selection.stacks = selection.stacks.filter((each) => each !== name);
      selection.skipped.push(skippedFile(name, missing));
      continue;
    }
    const config = await observe(() => readSettings(stack));
    if (!config.isKnown) skipSettings(name, config);
    if (!config.isKnown || !config.value) continue;
    selection.files.clusters[name] = config.value;
    const { plan } = checkCluster(name, selection.files);
    if (plan) selection.plans[name] = plan;
  }
}
