/** The steps of `up` that change a stack, and that record the change. */

import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { observe } from "../../../model/observation.ts";
import { offlineHint, onlineNodes } from "../../../model/offline.ts";
import { waitForNodes } from "../../../operations/health/node-states.ts";
import { clusterFiles } from "../../cluster-state/cluster-files.ts";
import type { EngineStack, OperationOptions, StackOutputs } from "../../engine/engine.ts";
import { handBack } from "../../state-repair/runner-tag.ts";
import { settleFailed } from "../../state-repair/settle.ts";
import { summaryOf } from "../../summary/stack-summary.ts";
import { deploySteps } from "../deploy-steps.ts";
import { clearLastUp, recordUp } from "../last-up.ts";
import { withRestoredCharts } from "../restore-charts.ts";
import type { StackRun } from "../stack-run.ts";

/** Runs the engine, which creates, updates and deletes the resources. */
export async function apply(run: StackRun, stack: EngineStack): Promise<StackOutputs> {
  await clearLastUp(run, stack);
  run.touched = true;
  const outputs = await withRestoredCharts(run, stack, () =>
    upWithRetry(run, stack, run.begin("deploying", run.tracker.resources)),
  );
  run.clearEarlierWarnings();
  setResult(run);
  return outputs;
}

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
    const search = run.begin("checking failed resources");
    const settled = await observe(() => settleFailed(stack, failed, search));
    if (settled.isKnown) run.note({ ...settled.value, cleared: [] });
    const again = run.returnTo(phase, tracker);
    if (!settled.isKnown || settled.value.adopted.length === 0) throw error;
    tracker.clearFailures();
    return upWithRetry(run, stack, { ...options, ...again });
  }
}

/** Sets the result of the stack from the last operation of the engine. */
export function setResult({ outcome, tracker, earlierChanges }: StackRun): void {
  outcome.unchangedResources = tracker.unchangedWithout(earlierChanges);
  outcome.result = tracker.unchanged && outcome.leftToGit.length === 0 && !outcome.restores ? "unchanged" : "changed";
}

/** Waits for the nodes after a change. Those that are not ready in time get a warning, because the engine has succeeded. */
export async function waitForReadyNodes(run: StackRun): Promise<void> {
  if (!run.plan || !run.touched) return;
  const { facts, config } = run.plan;
  const { kubeconfig, talosconfig } = clusterFiles(run.context.engine.folders, run.stack);
  if (!existsSync(kubeconfig)) return;
  // These warnings name nodes that can be off on purpose, or that no wait makes ready.
  const held = [...run.postponed, ...run.tracker.warningsWith("broken-node")].flatMap(({ nodes = [] }) => nodes);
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

/** Records the deployment, so that the next `up` can skip the stack, unless work was postponed. */
export function updateLastUp(run: StackRun, stack: EngineStack): Promise<void> {
  return run.postponed.length > 0 ? clearLastUp(run, stack) : recordUp(run, stack);
}

/** Adds the conditions and the summary of the deployed stack to the outcome. */
export async function readResult(run: StackRun, stack: EngineStack, outputs: StackOutputs): Promise<void> {
  run.begin("reading the result");
  // A successful `up` has ended all conditions, except those that keep VMs as they are.
  const held = run.postponed.length > 0 ? (await run.readConditions(stack)).filter(({ stopped }) => stopped) : [];
  run.outcome.conditions = held.length > 0 ? held : undefined;
  run.outcome.summary = await summaryOf(run.context.engine.folders, run.stack, outputs);
}

/** Runs the features' steps after a deployment, and removes the mark of `--exclusive`. */
export async function finishDeployment(run: StackRun, stack: EngineStack): Promise<void> {
  for (const steps of deploySteps()) steps.afterDeployment?.(run);
  if (run.context.request.exclusive) await handBack(stack);
}
