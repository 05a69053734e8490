/** Reads deployed clusters from their states. Unlike `status`, it asks neither the nodes nor a bucket. */
import type { Engine, EngineStack } from "../engine/engine.ts";
import { withValidCredentials } from "../rotation/expired.ts";
import { runSteps } from "../run/schedule.ts";
import { clusterFiles, writeClusterFiles } from "../summary/cluster-files.ts";
import { type ClusterSummary, clusterSummary } from "../summary/stack-summary.ts";

export interface ReadCluster {
  stack: EngineStack;
  /** The state of its nodes is `unknown`. */
  summary: ClusterSummary;
}

/** Number of states that are read at the same time. */
const parallel = 4;

/**
 * Also writes the cluster's credentials to `.orrery`, because another machine can have deployed it.
 * @returns undefined if the cluster is not deployed
 */
export async function readCluster(engine: Engine, name: string): Promise<ReadCluster | undefined> {
  const stack = await engine.open(name);
  const outputs = (await stack?.outputs()) ?? {};
  const summary = clusterSummary(outputs, undefined, clusterFiles(engine.folders, name));
  if (!stack || !summary) return undefined;
  writeClusterFiles(engine.folders, name, await withValidCredentials(stack, outputs));
  return { stack, summary };
}

/** Returns the results by name, in the order of the names. A stack that cannot be read does not stop the others. */
export async function readClusters(
  engine: Engine,
  names: string[],
): Promise<Map<string, { summary?: ClusterSummary; error?: unknown }>> {
  const results = new Map(names.map((name) => [name, {}]));
  const read = async (name: string) => {
    const result = await readCluster(engine, name).then(
      (found) => ({ summary: found?.summary }),
      (error: unknown) => ({ error }),
    );
    results.set(name, result);
    return true;
  };
  await runSteps([names], parallel, read, () => {});
  return results;
}
