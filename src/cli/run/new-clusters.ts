import { ConfigError, clusterKey, locate, stackFileName } from "../../config/index.ts";
import { observe } from "../../model/observation.ts";
import type { Selection } from "../cluster-state/stack-selection.ts";
import type { Engine } from "../engine/engine.ts";

/**
 * Rejects the settings that `up` only tolerates in clusters that are already deployed.
 * @throws ConfigError if a new cluster has one
 */
export async function checkNewClusters(engine: Engine, { plans }: Selection): Promise<void> {
  const found = Object.entries(plans).map(async ([name, { tolerated }]) => {
    if (!tolerated) return [];
    // A stack whose state cannot be read does not count as new. Its own run repairs or reports that state.
    const stack = await observe(() => engine.open(name));
    const isNew = stack.isKnown && !stack.value?.deployed.nodes.size && !stack.value?.deployed.isRebuilt;
    return isNew ? locate(tolerated, stackFileName(name), clusterKey) : [];
  });
  const problems = (await Promise.all(found)).flat();
  if (problems.length > 0) throw new ConfigError(problems);
}
