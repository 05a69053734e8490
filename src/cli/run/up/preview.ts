/** The steps of `up` that decide whether a stack must be deployed, and whether it may be. */

import { isDeepStrictEqual } from "node:util";
import { ConfigError } from "../../../config/problems.ts";
import { enforceGuard } from "../../../model/guards.ts";
import { factsOfState } from "../../../operations/health/node-states.ts";
import { hasVolumeCordon } from "../../../operations/nodes/volume-cordon.ts";
import { dependsOnNodes } from "../../../operations/observed/running-release.ts";
import { keptDefaults } from "../../../program/charts/kept-defaults.ts";
import { decisionsProblem } from "../../../program/plan/guards/open-decisions.ts";
import { vmsOf } from "../../../program/plan/guards/proxmox/vm-id-conflicts.ts";
import { checkCluster } from "../../../program/plan/plan.ts";
import { hasClusterFiles, writeClusterFiles } from "../../cluster-state/cluster-files.ts";
import { readSettings } from "../../cluster-state/program-clusters.ts";
import { readSiteDefaults } from "../../cluster-state/stored-defaults.ts";
import { requireCurrent } from "../../conditions/checkout.ts";
import { requireLastDeployed } from "../../context/last-deployment.ts";
import { EngineStack, type StackOutputs } from "../../engine/engine.ts";
import { deployedOf } from "../../state/deployed.ts";
import { plainOutputs } from "../../state/secrets.ts";
import { withoutMisreadVms } from "../../state-repair/endpoints.ts";
import { lacksWriteOnlyInputs } from "../../state-repair/frozen-inputs.ts";
import { withEditedVmIds } from "../../state-repair/lost-vms.ts";
import { summaryOf } from "../../summary/stack-summary.ts";
import { deploySteps } from "../deploy-steps.ts";
import { isUpToDate } from "../last-up.ts";
import { previewStack } from "../preview.ts";
import { machinesIn, refreshResources } from "../refresh.ts";
import type { StackRun } from "../stack-run.ts";
import { runningRelease } from "../upgrade/running-versions.ts";
import { stopIfRefused } from "../verdicts.ts";
import { setResult } from "./apply.ts";
import { previewedDecisions, withLiveDecisions } from "./decisions.ts";

/** Completes the outcome of a stack without changes since its last `up`. Returns false if a node may need a repair. */
export async function skipIfUpToDate(run: StackRun, stack: EngineStack): Promise<boolean> {
  if (mustStoreCommit(run) || run.hasUnrecordedFiles || !(await isUpToDate(run, stack))) return false;
  const { folders } = run.context.engine;
  const outputs = await outputsOf(run, stack);
  writeClusterFiles(folders, run.stack, outputs);
  run.begin("reading the result");
  const summary = await summaryOf(folders, run.stack, outputs);
  if (
    summary?.kind === "cluster" &&
    summary.nodes.some(({ state, offline }) => !offline && !factsOfState(state).isReady)
  )
    return false;
  const isCordoned = summary?.kind === "cluster" && summary.nodes.some(({ state }) => factsOfState(state).isCordoned);
  if (isCordoned && (await hasVolumeCordon(summary.kubeconfig))) return false;
  if (await run.context.conditions.oldMarksWarning(stack)) return false;
  Object.assign(run.outcome, { upToDate: true, summary });
  return true;
}

/** @throws Error if a guard refuses a change */
export async function previewChanges(run: StackRun, stack: EngineStack): Promise<void> {
  await previewStack(run, stack, false, false);
  if (run.tracker.warningsWith("lost-vm").length > 0) {
    await refreshResources(run, stack, machinesIn(stack), "searching for lost VMs");
    await previewStack(run, stack, false, false);
  }
  stopIfRefused(run);
  setResult(run);
}

/** Returns whether the engine must update the stack. Must directly follow {@link previewChanges}. */
export async function needsUpdate(run: StackRun, stack: EngineStack): Promise<boolean> {
  // A refresh drops the machine configurations, which `drift` and `rotate` read. An update stores them again.
  const isRefreshed = run.plan !== undefined && run.context.request.refresh;
  if (isRefreshed || [...stack.deployed.resources].some(lacksWriteOnlyInputs)) return true;
  // Other commands read the arguments of a `Cluster` from the state.
  if (
    stack.isDefinedInCode &&
    !isDeepStrictEqual(await readSettings(stack), run.context.selection.files.clusters[run.stack])
  )
    return true;
  // `status` reports a failed `up` until another one succeeds, even if its change was reverted.
  return run.tracker.needsUpdate || mustStoreCommit(run) || stack.hasFailedUp();
}

/**
 * Returns whether `up` must run only to record the site's commit, because a push changes no resource. Without that
 * record, an older checkout could push the old files again.
 */
function mustStoreCommit({ outcome: { git }, touched }: StackRun): boolean {
  return !touched && git !== undefined && git.pushed.length + git.outdated.length > 0;
}

/**
 * Checks the clusters of a run against their states and repositories before the stack `shared` changes.
 * @throws ConfigError with all changes that a deployed cluster does not support
 * @throws Error with the open decisions of all clusters
 */
export async function checkClusters({ context }: StackRun): Promise<void> {
  const { engine, selection } = context;
  const { files, plans } = selection;
  const clusters = await Promise.all(
    Object.keys(files.clusters).map(async (stack) => {
      const state = (await engine.readState(stack)) ?? {};
      if (plans[stack]) await requireCurrent({ name: stack, engine, opened: state });
      if (plans[stack]) await requireLastDeployed(new EngineStack(engine, stack, state));
      const own = withoutMisreadVms(state, files.shared.proxmox) ?? state;
      const deployed = deployedOf(plans[stack] ? await withEditedVmIds(engine, stack, own, files) : own);
      const next = plans[stack]?.facts.release;
      if (!next || !dependsOnNodes(deployed, next)) return { stack, deployed };
      return { stack, deployed: { ...deployed, release: await runningRelease(engine, stack, next) } };
    }),
  );
  const ofSite = await readSiteDefaults(engine);
  const guests = clusters.flatMap(({ deployed }) => vmsOf(deployed));
  const checked = clusters.flatMap(({ stack, deployed: { release, ...deployed } }) => {
    if (!plans[stack]) return [];
    // A cluster that waits for another one keeps its release.
    const isWaiting = files.clusters[stack]?.after !== undefined;
    const kept = keptDefaults(files.clusters[stack], deployed, ofSite);
    return {
      stack,
      deployed,
      ...checkCluster(stack, files, { guests, kept, deployed: isWaiting ? deployed : { ...deployed, release } }),
    };
  });
  const problems = checked.flatMap((each) => each.problems);
  if (problems.length > 0) throw new ConfigError(problems);
  const open = await Promise.all(
    checked.map(async ({ stack, plan, deployed }) => ({
      stack,
      problem: decisionsProblem(stack, await withLiveDecisions(context, plan, deployed)),
    })),
  );
  if (open.some(({ problem }) => problem)) {
    const lists: string[] = [];
    for (const { stack, problem } of open) lists.push((await previewedDecisions(stack, context, true)) ?? problem);
    enforceGuard("open-decisions", lists.filter(Boolean).join("\n"));
  }
  for (const steps of deploySteps()) await steps.requireAccess?.(context, Object.keys(plans));
}

/**
 * Returns the outputs of an unchanged stack. Only requests secrets if the files with them are missing or older than the
 * state, because deriving the key from a passphrase takes longer than all other steps.
 */
export async function outputsOf(
  { context, plan, stack: name, touched }: StackRun,
  stack: EngineStack,
): Promise<StackOutputs> {
  // An earlier operation of this run has changed the state since it was opened.
  if (touched) return stack.outputs();
  const complete = !plan || hasClusterFiles(context.engine.folders, name, stack.opened);
  const known = complete ? plainOutputs(stack.opened) : undefined;
  return known ?? stack.outputs();
}
