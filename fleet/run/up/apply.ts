import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import type { Warning } from "../../../facts/effects.ts";
import { offlineHint, onlineNodes } from "../../../facts/offline.ts";
import { waitForNodes } from "../../../operations/health/node-states.ts";
import type { ClusterPlan } from "../../../stacks/plan/plan.ts";
import type { EngineStack, OperationOptions, StackOutputs } from "../../engine/engine.ts";
import { clusterFiles } from "../../picture/cluster-files.ts";
import { settleFailed } from "../../state-repair/settle.ts";
import type { StackRun } from "../stack-run.ts";

/**
 * Deploys a stack. Retries if the creation of an object failed although the object exists and belongs to the stack: the
 * response was lost, or an earlier run could not record it.
 */
export async function upWithRetry(run: StackRun, stack: EngineStack, options: OperationOptions): Promise<StackOutputs> {
  const { phase, tracker } = run;
  try {
    return await stack.up(options);
  } catch (error) {
    if (run.stopped.aborted) throw error;
    const { adopted } = run.outcome;
    const failed = tracker.failedCreates.filter(({ urn }) => !adopted.includes(urn));
    if (failed.length === 0) throw error;
    // If the search fails, the next run repeats it.
    const settled = await settleFailed(stack, failed, run.begin("checking failed resources")).catch(() => undefined);
    if (settled) run.note({ ...settled, cleared: [] });
    const again = run.returnTo(phase, tracker);
    if (!settled || settled.adopted.length === 0) throw error;
    tracker.clearFailures();
    return upWithRetry(run, stack, { ...options, ...again });
  }
}

export function report({ outcome, tracker, earlierChanges }: StackRun): void {
  outcome.unchangedResources = tracker.unchangedWithout(earlierChanges);
  outcome.result = tracker.unchanged && outcome.leftToGit.length === 0 && !outcome.restores ? "unchanged" : "changed";
}

/**
 * Nodes that do not become ready in time are reported as a warning, because the engine's operation succeeded.
 * @param postponed warnings that name nodes which can be off on purpose
 */
export async function reportUnreadyNodes(
  run: StackRun,
  { facts, config }: ClusterPlan,
  postponed: Warning[],
): Promise<void> {
  const { kubeconfig, talosconfig } = clusterFiles(run.fleet.engine.folders, run.stack);
  if (!existsSync(kubeconfig)) return;
  const held = [...postponed, ...run.tracker.warningsWith("broken-node")].flatMap(({ nodes = [] }) => nodes);
  run.begin("waiting for nodes");
  const nodes = onlineNodes(facts.nodes).map(({ name, role, addresses: [address = ""] }) => ({ name, role, address }));
  const names = nodes.map(({ name }) => name).filter((name) => !held.includes(name));
  if (names.length === 0) return;
  const show = (message: string): void => run.tracker.show(message);
  const cluster = {
    name: facts.name,
    talos: facts.release.talos,
    nodes,
    talosconfig: () => readFile(talosconfig, "utf8"),
  };
  const seconds = config.rollout.healthTimeoutSeconds;
  const problems = await waitForNodes(kubeconfig, names, seconds, run.stopped, show, cluster);
  if (problems.length > 0)
    run.outcome.warnings.push(`after ${seconds} seconds, ${problems.join("; ")}; ${offlineHint}`);
}
