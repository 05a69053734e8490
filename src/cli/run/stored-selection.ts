import { ConfigError } from "../../config/problems.ts";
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
  for (const [name, missing] of selection.withoutCluster) {
    // The command reports a stack that cannot be read, and continues with the others.
    const stack = await engine.open(name).catch(() => "unreadable" as const);
    if (stack === "unreadable") continue;
    if (!stack || !hasClusterComponent(stack.opened)) {
      if (named.includes(name)) throw new ConfigError([withoutSettings(missing, name)]);
      selection.stacks = selection.stacks.filter((each) => each !== name);
      selection.skipped.push(skippedFile(name, missing));
      continue;
    }
    const config = await readSettings(stack).catch(() => undefined);
    if (!config) continue;
    selection.files.clusters[name] = config;
    const { plan } = checkCluster(name, selection.files);
    if (plan) selection.plans[name] = plan;
  }
}
